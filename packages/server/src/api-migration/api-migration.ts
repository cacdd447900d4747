import {
  intersection,
  isEmpty,
  KeyRangeSet,
  type MigrationPhase,
  type MigrationState,
  migrationTargetRange,
  type StoreReport,
} from '@stratakv/api-v2'
import type { RawClient, TikvClient } from '@stratakv/client'
import {
  type ApiVersion,
  type Checksum,
  type Clock,
  ClosedError,
  type KeyRange,
  type Kv,
  type PlacementDriver,
  type Region,
  type RegionId,
  type RegionObserver,
  toHex,
} from '@stratakv/core'
import type { RawRequests } from '@stratakv/storage'
import { type CopyFenceDeps, fencedCopies } from './copy-fence.ts'
import { CopyTracker } from './copy-tracker.ts'
import { type InternalRequest, internalRequestSource } from './internal-request.ts'
import { KeyCopier } from './key-copier.ts'
import type { MigratingStore } from './migration-runner.ts'
import { RawGate } from './raw-gate.ts'
import { RegionTasks } from './region-tasks.ts'
import { V1Callers } from './v1-callers.ts'
import { v1WithoutCopies } from './v1-without-copies.ts'
import { v2OnV1 } from './v2-on-v1.ts'

export interface ApiMigrationDeps extends CopyFenceDeps {
  readonly kv: Kv
  readonly clock: Clock
  readonly checksum: Checksum
  readonly placementDriver: PlacementDriver
  /** The store's configured API version: V1 or V1TTL. */
  readonly v1: ApiVersion
  readonly rawV1: RawRequests
  readonly rawV2: RawRequests
  /** Ensures that subsequent API V2 raw writes get timestamps above this one. */
  readonly startAbove: (timestamp: bigint) => void
  readonly regionById: (id: RegionId) => Region | undefined
  readonly ledRegions: () => readonly Region[]
  /** Registers an observer of this store's regions. Returns a function that unregisters it. */
  readonly observe: (observer: RegionObserver) => () => void
  readonly split: (region: Region, keys: readonly Uint8Array[]) => Promise<unknown>
  /** Creates a client whose requests carry this string as `Context.request_source`. */
  readonly createClient: (requestSource: string) => Pick<TikvClient, 'raw' | 'close'>
}

/** Maximum number of API V1 clients listed in a report. */
const maxReportedCallers = 10
const maxReportedBlockers = 5

/** State that exists only during one migration. */
interface CopySession {
  readonly migrationId: number
  readonly tracker: CopyTracker
  readonly copier: KeyCopier
  readonly clients: Readonly<Record<InternalRequest['kind'], Pick<TikvClient, 'raw' | 'close'>>>
  readonly unobserve: () => void
}

/**
 * Store-side state of the API V1 to V2 migration. It serves clients of both versions and copies the keys of the regions
 * that it leads.
 */
export class ApiMigration implements MigratingStore {
  /** Serves all raw requests of the store. */
  readonly requests: RawRequests
  readonly callers: V1Callers
  readonly #deps: ApiMigrationDeps
  readonly #gate: RawGate
  readonly #tasks: RegionTasks
  #copying: CopySession | undefined
  /** Ranges in which the current phase is complete. */
  #finished = new KeyRangeSet()
  /** Hex-encoded sample of the keys that block the migration, found in the `preparing` phase. */
  #blockers: readonly string[] = []
  #step = 0

  constructor(deps: ApiMigrationDeps) {
    const { kv, checksum, rawV1, rawV2, clock, regionById } = deps
    this.#deps = deps
    this.#tasks = new RegionTasks(deps)
    this.callers = new V1Callers(clock)
    this.#gate = new RawGate({
      clock,
      servers: {
        v1: rawV1,
        stored: fencedCopies(deps),
        v1WithoutCopies: v1WithoutCopies({ v1: rawV1, kv, regionById }),
        v2OnV1: v2OnV1({ kv, checksum, client: () => this.#forwardingClient() }),
        v2: rawV2,
      },
    })
    this.requests = this.#gate
  }

  async enter(state: MigrationState): Promise<void> {
    const { placementDriver, startAbove } = this.#deps
    const { phase, move: migrationId } = state
    this.#finished = new KeyRangeSet()
    this.#blockers = []
    this.#step = state.step
    const hasCopies = phase === 'preparing' || phase === 'copying' || phase === 'stopping'
    if (hasCopies && this.#copying?.migrationId !== migrationId) {
      const ended = this.#endCopying()
      this.#copying = this.#beginCopying(migrationId)
      await ended
    }
    // API V2 writes must be newer than all copies, whose timestamps also come from PD.
    if (phase === 'committed' || phase === 'finished') startAbove(await placementDriver.timestamps(1))
    // A newer state may have been entered during any await.
    if (this.#step !== state.step) return
    await this.#gate.enter(state)
    // The router does not track transactions or requests that started before the migration, but the scan for blocking
    // keys must see their writes.
    if (phase === 'preparing') await this.#deps.awaitWritesInFlight()
    if (!hasCopies && this.#step === state.step) await this.#endCopying()
  }

  async work(phase: MigrationPhase): Promise<'worked' | 'idle'> {
    const { ledRegions, kv } = this.#deps
    if (phase === 'copying' || phase === 'stopping') {
      const { copier, tracker } = this.#copying!
      if (await copier.work()) return 'worked'
      if (phase === 'copying') return 'idle'
      // A write may be acknowledged before it is applied, and the tracker sees only applied writes. Taking a snapshot
      // waits for them.
      for (const { id } of ledRegions()) (await kv.snapshot({ regionId: id })).release()
      if (tracker.changedCount > 0) return 'worked'
      for (const range of this.#comparedRanges()) this.#finished.add(range)
      return 'idle'
    }
    if (this.#blockers.length > 0) return 'idle'
    for (const region of ledRegions()) {
      const [gap] = this.#finished.gaps({ start: region.startKey, end: region.endKey })
      if (gap === undefined) continue
      const finished = await this.#runTask(phase, region, gap)
      if (finished !== undefined) this.#finished.add(finished)
      return 'worked'
    }
    return 'idle'
  }

  done(phase: MigrationPhase): readonly KeyRange[] {
    return phase === 'copying' ? this.#comparedRanges() : this.#finished.ranges
  }

  report(): Omit<StoreReport, 'step' | 'done'> {
    const { tracker, copier } = this.#copying ?? {}
    return {
      v1Callers: this.callers.latest(maxReportedCallers),
      watchedSeconds: this.callers.watchedSeconds,
      comparedCount: copier?.comparedCount ?? 0,
      copiedCount: copier?.copiedCount ?? 0,
      waitingCount: tracker?.changedCount ?? 0,
      obstacles: this.#blockers,
    }
  }

  close(): Promise<void> {
    return this.#endCopying()
  }

  #runTask(phase: MigrationPhase, region: Region, gap: KeyRange): Promise<KeyRange | undefined> {
    switch (phase) {
      case 'preparing':
        return this.#prepare(region, gap)
      case 'returning':
        return this.#tasks.removeCopies(region)
      case 'committed':
        return this.#tasks.removeOldKeys(region, gap)
      default:
        return Promise.resolve(gap)
    }
  }

  async #prepare(region: Region, gap: KeyRange): Promise<KeyRange | undefined> {
    if (await this.#tasks.splitAroundCopies(region)) return undefined
    const { keys, end } = await this.#tasks.findBlockers(region, gap)
    this.#blockers = keys.slice(0, maxReportedBlockers).map((key) => toHex(key))
    return keys.length === 0 ? { start: gap.start, end } : undefined
  }

  /** Ranges whose copies are verified, plus the destination range, which has nothing to copy. */
  #comparedRanges(): readonly KeyRange[] {
    const { ledRegions } = this.#deps
    const destinations = ledRegions().map(({ startKey: start, endKey: end }) =>
      intersection({ start, end }, migrationTargetRange),
    )
    return [...(this.#copying?.tracker.compared ?? []), ...destinations.filter((destination) => !isEmpty(destination))]
  }

  /** The client that forwards API V2 requests. @throws ClosedError if the migration has ended */
  #forwardingClient(): RawClient {
    if (this.#copying === undefined) throw new ClosedError('the migration to API V2')
    return this.#copying.clients.pass.raw
  }

  #beginCopying(migrationId: number): CopySession {
    const { createClient, observe } = this.#deps
    const tracker = new CopyTracker()
    const clients = {
      copy: createClient(internalRequestSource({ kind: 'copy', migrationId })),
      pass: createClient(internalRequestSource({ kind: 'pass', migrationId })),
    }
    const copier = new KeyCopier({ ...this.#deps, tracker, client: clients.copy.raw })
    return { migrationId, tracker, copier, clients, unobserve: observe(tracker) }
  }

  async #endCopying(): Promise<void> {
    const copying = this.#copying
    this.#copying = undefined
    copying?.unobserve()
    if (copying === undefined) return
    await Promise.all([copying.clients.copy.close(), copying.clients.pass.close()])
  }
}
