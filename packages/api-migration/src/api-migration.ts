import type { MigrationPhase, MigrationState } from '@stratakv/api-v2'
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
import type { RawRequestHandler } from '@stratakv/storage'
import { type CopyFenceDeps, createFencedCopyHandler } from './copy-fence.ts'
import { CopyTracker } from './copy-tracker.ts'
import { type InternalRequest, internalRequestSource } from './internal-request.ts'
import { KeyCopier } from './key-copier.ts'
import { intersection, isEmpty, KeyRangeSet } from './key-range-set.ts'
import type { StoreReport } from './migration-records.ts'
import type { MigratingStore } from './migration-runner.ts'
import { RawRequestRouter } from './raw-request-router.ts'
import { RegionTasks } from './region-tasks.ts'
import { V1ClientTracker } from './v1-client-tracker.ts'
import { migrationTargetRange } from './v1-key.ts'
import { createV1WithoutCopiesHandler } from './v1-without-copies.ts'
import { createV2OnV1Handler } from './v2-on-v1.ts'

export interface ApiMigrationDeps extends CopyFenceDeps {
  readonly kv: Kv
  readonly clock: Clock
  readonly checksum: Checksum
  readonly placementDriver: PlacementDriver
  /** The store's configured API version: V1 or V1TTL. */
  readonly v1: ApiVersion
  readonly rawV1: RawRequestHandler
  readonly rawV2: RawRequestHandler
  /** Ensures that subsequent API V2 raw writes get timestamps above `timestamp`. */
  readonly advanceTimestampFloor: (timestamp: bigint) => void
  readonly regionById: (id: RegionId) => Region | undefined
  readonly leaderRegions: () => readonly Region[]
  /** Registers an observer of this store's regions. Returns a function that unregisters it. */
  readonly registerObserver: (observer: RegionObserver) => () => void
  readonly split: (region: Region, keys: readonly Uint8Array[]) => Promise<unknown>
  /** Creates a client whose requests carry `requestSource` as `Context.request_source`. */
  readonly createClient: (requestSource: string) => Pick<TikvClient, 'raw' | 'close'>
}

/** Maximum number of API V1 clients listed in a report. */
const maxReportedClients = 10
const maxReportedBlockers = 5

/** State that exists only during one migration. */
interface CopySession {
  readonly migrationId: number
  readonly tracker: CopyTracker
  readonly copier: KeyCopier
  readonly clients: Readonly<Record<InternalRequest['kind'], Pick<TikvClient, 'raw' | 'close'>>>
  readonly unregisterObserver: () => void
}

/**
 * Store-side state of the API V1 to V2 migration. It serves clients of both API versions and copies the keys of the
 * regions that this store leads.
 */
export class ApiMigration implements MigratingStore {
  /** Serves all raw requests of the store. */
  readonly requests: RawRequestHandler
  readonly v1Clients: V1ClientTracker
  readonly #deps: ApiMigrationDeps
  readonly #router: RawRequestRouter
  readonly #tasks: RegionTasks
  #copySession: CopySession | undefined
  /** Ranges in which the current phase is complete. */
  #completedRanges = new KeyRangeSet()
  /** Hex-encoded sample of the keys that block the migration, found in the `preparing` phase. */
  #blockers: readonly string[] = []
  /** `step` of the latest migration state passed to `enter`. */
  #step = 0

  constructor(deps: ApiMigrationDeps) {
    const { kv, checksum, rawV1, rawV2, clock, regionById } = deps
    this.#deps = deps
    this.#tasks = new RegionTasks(deps)
    this.v1Clients = new V1ClientTracker(clock)
    this.#router = new RawRequestRouter({
      clock,
      handlers: {
        v1: rawV1,
        stored: createFencedCopyHandler(deps),
        v1WithoutCopies: createV1WithoutCopiesHandler({ v1: rawV1, kv, regionById }),
        v2OnV1: createV2OnV1Handler({ kv, checksum, client: () => this.#forwardingClient() }),
        v2: rawV2,
      },
    })
    this.requests = this.#router
  }

  async enter(state: MigrationState): Promise<void> {
    const { placementDriver, advanceTimestampFloor } = this.#deps
    const { phase, move: migrationId } = state
    this.#completedRanges = new KeyRangeSet()
    this.#blockers = []
    this.#step = state.step
    const hasCopies = phase === 'preparing' || phase === 'copying' || phase === 'stopping'
    if (hasCopies && this.#copySession?.migrationId !== migrationId) {
      const previousSessionClosed = this.#endCopying()
      this.#copySession = this.#beginCopying(migrationId)
      await previousSessionClosed
    }
    // API V2 writes must be newer than all copies, whose timestamps also come from PD.
    if (phase === 'committed' || phase === 'finished') advanceTimestampFloor(await placementDriver.timestamps(1))
    // A newer state may have been entered during any await.
    if (this.#step !== state.step) return
    await this.#router.enter(state)
    // The router does not track transactional requests, or raw requests that started before the migration. Wait for
    // their writes here, because the scan for blocking keys must see them.
    if (phase === 'preparing') await this.#deps.awaitWritesInFlight()
    if (!hasCopies && this.#step === state.step) await this.#endCopying()
  }

  async runBatch(phase: MigrationPhase): Promise<'worked' | 'idle'> {
    const { leaderRegions, kv } = this.#deps
    if (phase === 'copying' || phase === 'stopping') {
      const { copier, tracker } = this.#copySession!
      if (await copier.copyBatch()) return 'worked'
      if (phase === 'copying') return 'idle'
      // A write may be acknowledged before it is applied, and the tracker sees only applied writes. Taking a snapshot
      // waits until all acknowledged writes are applied.
      for (const { id } of leaderRegions()) (await kv.snapshot({ regionId: id })).release()
      if (tracker.dirtyCount > 0) return 'worked'
      for (const range of this.#comparedRanges()) this.#completedRanges.add(range)
      return 'idle'
    }
    if (this.#blockers.length > 0) return 'idle'
    for (const region of leaderRegions()) {
      const [gap] = this.#completedRanges.gaps({ start: region.startKey, end: region.endKey })
      if (gap === undefined) continue
      const completedRange = await this.#runTask(phase, region, gap)
      if (completedRange !== undefined) this.#completedRanges.add(completedRange)
      return 'worked'
    }
    return 'idle'
  }

  completedRanges(phase: MigrationPhase): readonly KeyRange[] {
    return phase === 'copying' ? this.#comparedRanges() : this.#completedRanges.ranges
  }

  report(): Omit<StoreReport, 'step' | 'done'> {
    const { tracker, copier } = this.#copySession ?? {}
    return {
      // The stored report calls API V1 clients `v1Callers`, dirty keys `waitingCount`, and blockers `obstacles`.
      v1Callers: this.v1Clients.latest(maxReportedClients),
      watchedSeconds: this.v1Clients.watchedSeconds,
      comparedCount: copier?.comparedCount ?? 0,
      copiedCount: copier?.copiedCount ?? 0,
      waitingCount: tracker?.dirtyCount ?? 0,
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
        return this.#tasks.removeV1Keys(region, gap)
      default:
        return Promise.resolve(gap)
    }
  }

  async #prepare(region: Region, gap: KeyRange): Promise<KeyRange | undefined> {
    if (await this.#tasks.splitAtTargetRange(region)) return undefined
    const { keys, end } = await this.#tasks.findBlockers(region, gap)
    this.#blockers = keys.slice(0, maxReportedBlockers).map((key) => toHex(key))
    return keys.length === 0 ? { start: gap.start, end } : undefined
  }

  /** Ranges whose copies are verified, plus this store's share of `migrationTargetRange`, which has nothing to copy. */
  #comparedRanges(): readonly KeyRange[] {
    const { leaderRegions } = this.#deps
    const destinations = leaderRegions().map(({ startKey: start, endKey: end }) =>
      intersection({ start, end }, migrationTargetRange),
    )
    return [
      ...(this.#copySession?.tracker.compared ?? []),
      ...destinations.filter((destination) => !isEmpty(destination)),
    ]
  }

  /** The client that forwards API V2 requests. @throws ClosedError if the migration has ended */
  #forwardingClient(): RawClient {
    if (this.#copySession === undefined) throw new ClosedError('the migration to API V2')
    return this.#copySession.clients.pass.raw
  }

  #beginCopying(migrationId: number): CopySession {
    const { createClient, registerObserver } = this.#deps
    const tracker = new CopyTracker()
    const clients = {
      copy: createClient(internalRequestSource({ kind: 'copy', migrationId })),
      // `pass` requests are forwarded API V2 requests.
      pass: createClient(internalRequestSource({ kind: 'pass', migrationId })),
    }
    const copier = new KeyCopier({ ...this.#deps, tracker, client: clients.copy.raw })
    return { migrationId, tracker, copier, clients, unregisterObserver: registerObserver(tracker) }
  }

  async #endCopying(): Promise<void> {
    const copySession = this.#copySession
    this.#copySession = undefined
    copySession?.unregisterObserver()
    if (copySession === undefined) return
    await Promise.all([copySession.clients.copy.close(), copySession.clients.pass.close()])
  }
}
