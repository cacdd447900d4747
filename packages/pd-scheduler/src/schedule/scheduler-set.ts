import { checkArgument, is, type StoreId } from '@stratakv/core'
import { isId } from '../argument-checks.ts'
import {
  InvalidSchedulerError,
  SchedulerExistsError,
  SchedulerNotFoundError,
  SchedulerStoreNotFoundError,
  UnknownSchedulerTypeError,
} from '../errors.ts'
import type { Metadata } from '../metadata.ts'
import { encodeJson, metadataKeys, type PersistedValues } from '../persisted-values.ts'
import type { SerialQueue } from '../serial-queue.ts'
import type { ClusterScheduler, SchedulerSettings, SchedulerType } from './cluster-scheduler.ts'
import type { Operator } from './operator.ts'
import { type SchedulerStatus, SchedulerTurns, type SchedulerTurnsDeps } from './scheduler-turns.ts'
import { schedulerTypes } from './schedulers/scheduler-types.ts'

export interface SchedulerSetDeps extends SchedulerTurnsDeps {
  readonly metadata: Metadata
  readonly values: PersistedValues
  /** Runs one change at a time. */
  readonly queue: SerialQueue
  /** Called when other stores than before have their leaders decided by one scheduler alone. */
  onPausedStores(): void
}

/** What is saved of a scheduler. */
interface SavedScheduler {
  /** A default scheduler that was removed stays so. */
  readonly isRemoved: boolean
  readonly settings: SchedulerSettings
}

/** Schedulers of PD 6.1 that do not exist here. */
const missing = ['random-merge-scheduler', 'split-bucket-scheduler']

/** The schedulers that are in use: adds, removes, pauses, configures and saves them, and gives each its turns. */
export class SchedulerSet {
  readonly #deps: SchedulerSetDeps
  readonly #turns = new Map<string, SchedulerTurns>()
  readonly #problems: string[] = []
  /** Stores whose leaders one scheduler alone decides about. */
  #pausedStores: ReadonlySet<StoreId> = new Set()

  constructor(deps: SchedulerSetDeps) {
    this.#deps = deps
    const names = deps.metadata.entries(metadataKeys.schedulerPrefix).map(([key]) => nameIn(key))
    const defaults = schedulerTypes.filter(({ isDefault }) => isDefault).map(({ name }) => name)
    for (const name of new Set([...defaults, ...names])) {
      const scheduler = this.#restored(name)
      if (scheduler !== undefined) this.#put(scheduler)
    }
  }

  /**
   * What was wrong with saved schedulers at the start, one sentence each. A default scheduler then has its default settings, and others are
   * left out. The saved settings stay until somebody changes them.
   */
  get problems(): readonly string[] {
    return this.#problems
  }

  /** The schedulers that are in use, in order of their names. */
  list(): SchedulerStatus[] {
    return [...this.#turns.keys()].sort().map((name) => this.status(name))
  }

  /** @throws SchedulerNotFoundError */
  status(name: string): SchedulerStatus {
    return this.#existing(name).status
  }

  /** Names of default schedulers that were removed. */
  removedDefaults(): string[] {
    return schedulerTypes.filter(({ name, isDefault }) => isDefault && !this.#turns.has(name)).map(({ name }) => name)
  }

  /** True when one scheduler alone decides about the leaders of the store. */
  isLeaderTransferPaused(id: StoreId): boolean {
    return this.#pausedStores.has(id)
  }

  /**
   * Adds a scheduler, as a tool asks for it. For evict-leader and grant-leader, which have one scheduler for several stores, the request adds
   * a store to the one that is there. Resolves to the scheduler's name when that is saved.
   * @throws UnknownSchedulerTypeError, InvalidSchedulerError, SchedulerExistsError, StoreNotFoundError
   */
  async add(typeName: string, request: SchedulerSettings): Promise<string> {
    checkArgument('typeName', typeName, is.string)
    checkArgument('request', request, is.record)
    return this.#deps.queue.run(async () => {
      const type = schedulerTypes.find(({ name }) => name === typeName)
      if (missing.includes(typeName)) throw new InvalidSchedulerError(typeName, `StrataKV has no ${typeName}`)
      if (type === undefined) throw new UnknownSchedulerTypeError(typeName)
      const present = this.#turns.get(typeName)?.scheduler
      const scheduler = this.#changed(type, present?.settings ?? {}, request)
      if (this.#turns.has(scheduler.name) && type.withoutStore === undefined)
        throw new SchedulerExistsError(scheduler.name)
      await this.#adopt(scheduler)
      return scheduler.name
    })
  }

  /**
   * Changes the settings of a scheduler that is there. Resolves when that is saved, to false when nothing has changed.
   * @throws SchedulerNotFoundError, InvalidSchedulerError, StoreNotFoundError
   */
  async configure(name: string, request: SchedulerSettings): Promise<boolean> {
    checkArgument('name', name, is.string)
    checkArgument('request', request, is.record)
    return this.#deps.queue.run(async () => {
      const { settings } = this.#existing(name).scheduler
      const scheduler = this.#changed(typeOf(name)!, settings, request)
      if (JSON.stringify(scheduler.settings) === JSON.stringify(settings)) return false
      await this.#adopt(scheduler)
      return true
    })
  }

  /**
   * Takes one store out of the settings of a scheduler. If it was the last one, the scheduler is removed. Resolves when that is saved.
   * @returns the number of stores that are left, as `last` or `more`
   * @throws SchedulerNotFoundError, SchedulerStoreNotFoundError
   */
  async removeStore(name: string, id: StoreId): Promise<'last' | 'more'> {
    checkArgument('name', name, is.string)
    checkArgument('id', id, isId)
    return this.#deps.queue.run(async () => {
      const { settings } = this.#existing(name).scheduler
      const type = typeOf(name)!
      if (type.withoutStore === undefined) throw new SchedulerStoreNotFoundError(name, id)
      const left = type.withoutStore(settings, id)
      if (left === undefined) await this.#drop(name)
      else await this.#adopt(type.create(left))
      return left === undefined ? 'last' : 'more'
    })
  }

  /** Removes a scheduler. Resolves when that is saved. @throws SchedulerNotFoundError */
  async remove(name: string): Promise<void> {
    checkArgument('name', name, is.string)
    return this.#deps.queue.run(async () => {
      this.#existing(name)
      await this.#drop(name)
    })
  }

  /** Stops a scheduler for a while; 0 resumes it. A pause is not saved. @param name `all` means every one @throws SchedulerNotFoundError */
  pause(name: string, durationMs: number): void {
    checkArgument('name', name, is.string)
    checkArgument('durationMs', durationMs, is.number(0))
    const turns = name === 'all' ? [...this.#turns.values()] : [this.#existing(name)]
    for (const each of turns) each.pause(durationMs)
  }

  /** Time until the next scheduler has its turn, in ms. */
  dueInMs(): number {
    const now = this.#deps.clock.now()
    return Math.max(0, Math.min(...[...this.#turns.values()].map(({ dueAt }) => dueAt - now)))
  }

  /**
   * Gives a turn to each scheduler that is due. With `ended`, an operator that has just ended, only those of its kind have a turn: if many
   * operators end together, those that are due should see all of their room.
   */
  run(ended?: Operator): void {
    for (const turns of this.#turns.values()) {
      const isDue = ended === undefined ? turns.dueAt <= this.#deps.clock.now() : turns.isWokenBy(ended)
      if (isDue) turns.take(ended)
    }
  }

  /** Gives a turn to the scheduler that decides about the leaders of this store, because the store has a new one. */
  leaderArrived(id: StoreId): void {
    if (!this.#pausedStores.has(id)) return
    for (const turns of this.#turns.values()) if (turns.scheduler.pausedStores?.includes(id)) turns.take()
  }

  /** The scheduler as it was saved, or a default one. @returns undefined when it was removed or cannot be used */
  #restored(name: string): ClusterScheduler | undefined {
    const type = typeOf(name)
    if (type === undefined) {
      this.#problems.push(`the saved scheduler ${name} is of an unknown kind and does nothing`)
      return undefined
    }
    try {
      const saved = this.#deps.values.json<SavedScheduler>(metadataKeys.scheduler(name))
      return saved?.isRemoved ? undefined : type.create(saved?.settings ?? {})
    } catch (error) {
      const outcome = type.isDefault ? 'it runs with its default settings' : 'it does nothing'
      this.#problems.push(`the saved settings of ${name} are invalid, so ${outcome}: ${(error as Error).message}`)
      return type.isDefault ? type.create({}) : undefined
    }
  }

  /** @throws InvalidSchedulerError, StoreNotFoundError */
  #changed(type: SchedulerType, present: SchedulerSettings, request: SchedulerSettings): ClusterScheduler {
    const { name: _, ...change } = request
    const settings = type.change?.(present, request, this.#deps.view) ?? { ...present, ...change }
    const scheduler = type.create(settings)
    const own = this.#turns.get(scheduler.name)?.scheduler.pausedStores ?? []
    const taken = scheduler.pausedStores?.find((id) => this.#pausedStores.has(id) && !own.includes(id))
    if (taken !== undefined) {
      throw new InvalidSchedulerError(type.name, `store ${taken} is paused for leader transfer by another scheduler`)
    }
    return scheduler
  }

  #existing(name: string): SchedulerTurns {
    const turns = this.#turns.get(name)
    if (turns === undefined) throw new SchedulerNotFoundError(name)
    return turns
  }

  /** Saves a scheduler, and then uses it. */
  async #adopt(scheduler: ClusterScheduler): Promise<void> {
    await this.#save(scheduler.name, { isRemoved: false, settings: scheduler.settings })
    this.#put(scheduler)
  }

  async #drop(name: string): Promise<void> {
    if (typeOf(name)!.isDefault) await this.#save(name, { isRemoved: true, settings: {} })
    else await this.#deps.metadata.commit([{ key: metadataKeys.scheduler(name), value: undefined }])
    this.#turns.get(name)?.end()
    this.#turns.delete(name)
    this.#notePausedStores()
  }

  #put(scheduler: ClusterScheduler): void {
    const known = this.#turns.get(scheduler.name)
    if (known !== undefined) known.replace(scheduler)
    else {
      const turns = new SchedulerTurns(this.#deps, scheduler, (settings) => this.#changedItself(turns, settings))
      this.#turns.set(scheduler.name, turns)
    }
    this.#notePausedStores()
  }

  /** Saves what a scheduler has decided about itself. It already acts on it. */
  #changedItself({ scheduler }: SchedulerTurns, settings: SchedulerSettings): void {
    const { name } = scheduler
    this.#notePausedStores()
    this.#deps.queue
      .run(async () => {
        if (this.#turns.get(name)?.scheduler === scheduler) await this.#save(name, { isRemoved: false, settings })
      })
      // Nothing can be saved now, and other callers get that error too. After a restart the scheduler decides anew.
      .catch(() => undefined)
  }

  #notePausedStores(): void {
    this.#pausedStores = new Set([...this.#turns.values()].flatMap(({ scheduler }) => scheduler.pausedStores ?? []))
    this.#deps.onPausedStores()
  }

  #save(name: string, saved: SavedScheduler): Promise<void> {
    return this.#deps.metadata.commit([{ key: metadataKeys.scheduler(name), value: encodeJson(saved) }])
  }
}

/** The kind of a scheduler, by the scheduler's name. */
function typeOf(name: string): SchedulerType | undefined {
  return (
    schedulerTypes.find((type) => name === type.name) ?? schedulerTypes.find((type) => name.startsWith(`${type.name}-`))
  )
}

function nameIn(key: string): string {
  return key.slice(metadataKeys.schedulerPrefix.length)
}
