import type { StoreId } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { Scheduler } from '@stratakv/pd-scheduler'
import {
  customSchedulerType,
  findBuiltInType,
  InvalidSchedulerError,
  type Operator,
  type SchedulerInstance,
  type SchedulerSettings,
  type SchedulerType,
  schedulerStoreNotFoundError,
  schedulerTypes,
  unsupportedSchedulerTypes,
} from '@stratakv/pd-scheduler/internal'
import type { Metadata } from '../metadata.ts'
import { PdRequestError } from '../pd-request-error.ts'
import { encodeJson, metadataKeys, type PersistedValues } from '../persisted-values.ts'
import type { SerialQueue } from '../serial-queue.ts'
import { SchedulerController, type SchedulerControllerDeps, type SchedulerStatus } from './scheduler-controller.ts'

export interface SchedulerSetDeps extends SchedulerControllerDeps {
  readonly metadata: Metadata
  readonly values: PersistedValues
  /** Serializes metadata changes. */
  readonly queue: SerialQueue
  readonly customSchedulers: readonly Scheduler[]
  /** Called when `isLeaderTransferPaused` or `isLeaderAvoided` may have changed for some store. */
  onPausedStoresChanged(): void
}

const grantsLeaders = ({ name }: SchedulerInstance) => name === 'grant-leader-scheduler'

/** The persisted JSON of a scheduler. */
interface PersistedScheduler {
  /** Keeps a removed default scheduler from being recreated at startup. */
  readonly isRemoved: boolean
  readonly settings: SchedulerSettings
}

/** The active schedulers: adds, removes, pauses, configures, persists and runs them. */
export class SchedulerSet {
  readonly #deps: SchedulerSetDeps
  readonly #controllers = new Map<string, SchedulerController>()
  readonly #types: readonly SchedulerType[]
  readonly #problems: string[] = []
  /**
   * Stores that are paused for leader transfer: one scheduler, such as evict-leader, has exclusive control of their
   * leaders.
   */
  #pausedStores: ReadonlySet<StoreId> = new Set()
  /** Stores that a scheduler keeps leaders off. Other schedulers move leaders there only as a last resort. */
  #avoidedStores: ReadonlySet<StoreId> = new Set()

  constructor(deps: SchedulerSetDeps) {
    this.#deps = deps
    // Custom schedulers run first, so that even the balance schedulers' first run respects their `avoidedStores`.
    this.#types = [...deps.customSchedulers.map(customSchedulerType), ...schedulerTypes]
    const names = deps.metadata.entries(metadataKeys.schedulerPrefix).map(([key]) => schedulerNameFromKey(key))
    const defaults = this.#types.filter(({ isDefault }) => isDefault).map(({ name }) => name)
    for (const name of new Set([...defaults, ...names])) {
      const scheduler = this.#restore(name)
      if (scheduler !== undefined) this.#install(scheduler)
    }
  }

  /**
   * Errors found in the persisted schedulers at startup, one sentence each. A default scheduler with invalid settings
   * runs with its default settings; any other invalid scheduler is disabled. The persisted settings are kept until a
   * user changes them.
   */
  get problems(): readonly string[] {
    return this.#problems
  }

  /** Returns the status of the active schedulers, sorted by name. */
  list(): SchedulerStatus[] {
    return [...this.#controllers.keys()].sort().map((name) => this.status(name))
  }

  /** @throws PD_SCHEDULER_NOT_FOUND */
  status(name: string): SchedulerStatus {
    return this.#getController(name).status
  }

  /** Names of default schedulers that were removed. */
  removedDefaults(): string[] {
    return this.#types
      .filter(({ name, isDefault }) => isDefault && !this.#controllers.has(name))
      .map(({ name }) => name)
  }

  /** True if one scheduler has exclusive control of the store's leaders. */
  isLeaderTransferPaused(id: StoreId): boolean {
    return this.#pausedStores.has(id)
  }

  /** True if a scheduler keeps leaders off the store. */
  isLeaderAvoided(id: StoreId): boolean {
    return this.#avoidedStores.has(id)
  }

  isEvictedAsSlow(id: StoreId): boolean {
    return this.#controllers.get('evict-slow-store-scheduler')?.scheduler.pausedStores?.includes(id) ?? false
  }

  /** Below 1 while a store that has recovered gets its leaders back. */
  leaderWeightFactor(id: StoreId): number {
    const now = this.#deps.clock.now()
    let factor = 1
    for (const { scheduler } of this.#controllers.values()) factor *= scheduler.leaderWeightFactor?.(id, now) ?? 1
    return factor
  }

  /**
   * Adds a scheduler from an API request. For evict-leader and grant-leader, which have one scheduler for several
   * stores, the request adds a store to the existing scheduler. Resolves to the scheduler's name when the change is
   * durable.
   * @throws PD_UNKNOWN_SCHEDULER_TYPE, InvalidSchedulerError, PD_SCHEDULER_EXISTS, PD_STORE_NOT_FOUND
   */
  async add(typeName: string, request: SchedulerSettings): Promise<string> {
    return this.#deps.queue.run(async () => {
      const type = this.#types.find(({ name }) => name === typeName)
      if (unsupportedSchedulerTypes.includes(typeName))
        throw new InvalidSchedulerError(typeName, `StrataKV does not support ${typeName}`)
      if (type === undefined) throw new PdRequestError('PD_UNKNOWN_SCHEDULER_TYPE', 'unknown scheduler')
      const current = this.#controllers.get(typeName)?.scheduler
      const scheduler = this.#createWithChanges(type, current?.settings ?? {}, request)
      if (this.#controllers.has(scheduler.name) && type.withoutStore === undefined)
        throw new PdRequestError('PD_SCHEDULER_EXISTS', 'scheduler existed')
      await this.#persistAndApply(scheduler)
      return scheduler.name
    })
  }

  /**
   * Changes the settings of an existing scheduler. Resolves to true when the change is durable, or to false if nothing
   * changed.
   * @throws PD_SCHEDULER_NOT_FOUND, InvalidSchedulerError, PD_STORE_NOT_FOUND
   */
  async configure(name: string, request: SchedulerSettings): Promise<boolean> {
    return this.#deps.queue.run(async () => {
      const { settings } = this.#getController(name).scheduler
      const scheduler = this.#createWithChanges(this.#typeOf(name)!, settings, request)
      if (JSON.stringify(scheduler.settings) === JSON.stringify(settings)) return false
      await this.#persistAndApply(scheduler)
      return true
    })
  }

  /**
   * Removes one store from a scheduler's settings. If it was the last store, the scheduler is removed. Resolves when
   * the change is durable.
   * @returns `last` if it was the last store, otherwise `more`
   * @throws PD_SCHEDULER_NOT_FOUND, PD_SCHEDULER_STORE_NOT_FOUND
   */
  async removeStore(name: string, id: StoreId): Promise<'last' | 'more'> {
    return this.#deps.queue.run(async () => {
      const { settings } = this.#getController(name).scheduler
      const type = this.#typeOf(name)!
      if (type.withoutStore === undefined) throw schedulerStoreNotFoundError()
      const remainingSettings = type.withoutStore(settings, id)
      if (remainingSettings === undefined) await this.#drop(name)
      else await this.#persistAndApply(type.create(remainingSettings))
      return remainingSettings === undefined ? 'last' : 'more'
    })
  }

  /** Removes a scheduler. Resolves when the change is durable. @throws PD_SCHEDULER_NOT_FOUND */
  async remove(name: string): Promise<void> {
    return this.#deps.queue.run(async () => {
      this.#getController(name)
      await this.#drop(name)
    })
  }

  /**
   * Pauses a scheduler; a duration of 0 resumes it. Pauses are not persisted.
   * @param name a scheduler name, or `all`
   * @throws PD_SCHEDULER_NOT_FOUND
   */
  pause(name: string, durationMs: number): void {
    checkArgument('durationMs', durationMs, is.number(0))
    const controllers = name === 'all' ? [...this.#controllers.values()] : [this.#getController(name)]
    for (const controller of controllers) controller.pause(durationMs)
  }

  /** Time until the next scheduler is due. */
  dueInMs(): number {
    const now = this.#deps.clock.now()
    return Math.max(0, Math.min(...[...this.#controllers.values()].map(({ dueAt }) => dueAt - now)))
  }

  /**
   * Runs each scheduler that is due.
   * @param finished an operator that has just finished. If given, only the schedulers that react to its completion (see
   * `isWokenBy`) are run. The others wait until they are due, so that when many operators finish together, they see all
   * the freed slots in a single run.
   */
  run(finished?: Operator): void {
    for (const controller of this.#controllers.values()) {
      const isDue = finished === undefined ? controller.dueAt <= this.#deps.clock.now() : controller.isWokenBy(finished)
      if (!isDue) continue
      const { avoidedStores } = controller.scheduler
      controller.run(finished)
      if (controller.scheduler.avoidedStores !== avoidedStores) this.#updatePausedStores()
    }
  }

  /**
   * Called when a region's leader has moved to this store. If a scheduler has exclusive control of the store's leaders,
   * runs that scheduler.
   */
  onNewLeader(id: StoreId): void {
    if (!this.#pausedStores.has(id)) return
    for (const controller of this.#controllers.values())
      if (controller.scheduler.pausedStores?.includes(id)) controller.run()
  }

  /** Restores a persisted scheduler, or creates a default one. @returns undefined if it was removed or is invalid */
  #restore(name: string): SchedulerInstance | undefined {
    const type = this.#typeOf(name)
    try {
      const saved = this.#deps.values.json<PersistedScheduler>(metadataKeys.scheduler(name))
      // A removed custom scheduler stays persisted even while it is missing from `customSchedulers`, so that it stays
      // removed if it is registered again.
      if (saved?.isRemoved) return undefined
      if (type === undefined) this.#problems.push(`the saved scheduler ${name} has an unknown type and is disabled`)
      return type?.create(saved?.settings ?? {})
    } catch (error) {
      const outcome = type?.isDefault ? 'it runs with its default settings' : 'it is disabled'
      this.#problems.push(`the saved settings of ${name} are invalid, so ${outcome}: ${(error as Error).message}`)
      return type?.isDefault ? type.create({}) : undefined
    }
  }

  /** @throws InvalidSchedulerError, PD_STORE_NOT_FOUND */
  #createWithChanges(type: SchedulerType, current: SchedulerSettings, request: SchedulerSettings): SchedulerInstance {
    const { name: _, ...change } = request
    const settings = type.change?.(current, request, this.#deps.view) ?? { ...current, ...change }
    const scheduler = type.create(settings)
    // Several schedulers may evict from a store: one that is slow or full must still be drained.
    const opposedStores = [...this.#controllers.values()]
      .filter((other) => grantsLeaders(other.scheduler) !== grantsLeaders(scheduler))
      .flatMap((other) => other.scheduler.pausedStores ?? [])
    const ownStores = this.#controllers.get(scheduler.name)?.scheduler.pausedStores ?? []
    const conflictingStore = scheduler.pausedStores?.find((id) => opposedStores.includes(id) && !ownStores.includes(id))
    if (conflictingStore !== undefined) {
      throw new InvalidSchedulerError(
        type.name,
        `store ${conflictingStore} is paused for leader transfer by another scheduler`,
      )
    }
    return scheduler
  }

  #typeOf(name: string): SchedulerType | undefined {
    return this.#types.find((type) => type.name === name) ?? findBuiltInType(name)
  }

  #getController(name: string): SchedulerController {
    const controller = this.#controllers.get(name)
    if (controller === undefined) throw new PdRequestError('PD_SCHEDULER_NOT_FOUND', 'scheduler not found')
    return controller
  }

  async #persistAndApply(scheduler: SchedulerInstance): Promise<void> {
    const { name, settings } = scheduler
    // An enabled custom scheduler is not persisted, so dropping it from `customSchedulers` leaves no metadata behind.
    await this.#save(name, findBuiltInType(name) === undefined ? undefined : { isRemoved: false, settings })
    this.#install(scheduler)
  }

  async #drop(name: string): Promise<void> {
    await this.#save(name, this.#typeOf(name)!.isDefault ? { isRemoved: true, settings: {} } : undefined)
    this.#controllers.get(name)?.close()
    this.#controllers.delete(name)
    this.#updatePausedStores()
  }

  #install(scheduler: SchedulerInstance): void {
    const existing = this.#controllers.get(scheduler.name)
    if (existing !== undefined) existing.replace(scheduler)
    else {
      const controller = new SchedulerController(this.#deps, scheduler, (settings) =>
        this.#persistSettingsChange(controller, settings),
      )
      this.#controllers.set(scheduler.name, controller)
    }
    this.#updatePausedStores()
  }

  /**
   * Persists a settings change that the scheduler itself made, rather than a user. The new settings are already in
   * effect.
   */
  #persistSettingsChange({ scheduler }: SchedulerController, settings: SchedulerSettings): void {
    const { name } = scheduler
    this.#updatePausedStores()
    this.#deps.queue
      .run(async () => {
        if (this.#controllers.get(name)?.scheduler === scheduler) await this.#save(name, { isRemoved: false, settings })
      })
      // A write error can be ignored here, because other metadata commits will report it. If the change is lost in a
      // restart, the scheduler makes the same decision again.
      .catch(() => undefined)
  }

  #updatePausedStores(): void {
    this.#pausedStores = new Set(
      [...this.#controllers.values()].flatMap(({ scheduler }) => scheduler.pausedStores ?? []),
    )
    this.#avoidedStores = new Set(
      [...this.#controllers.values()].flatMap(({ scheduler }) => scheduler.avoidedStores ?? []),
    )
    this.#deps.onPausedStoresChanged()
  }

  #save(name: string, saved: PersistedScheduler | undefined): Promise<void> {
    return this.#deps.metadata.commit([{ key: metadataKeys.scheduler(name), value: saved && encodeJson(saved) }])
  }
}

function schedulerNameFromKey(key: string): string {
  return key.slice(metadataKeys.schedulerPrefix.length)
}
