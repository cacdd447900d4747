import {
  intersection,
  isEmpty,
  KeyRangeSet,
  type MovePhase,
  type MoveState,
  movedRange,
  type StoreReport,
} from '@stratakv/api-v2'
import type { RawClient, TikvClient } from '@stratakv/client'
import {
  type ApiVersion,
  type Checksum,
  type Clock,
  ClosedError,
  type Kv,
  type PlacementDriver,
  type Region,
  type RegionId,
  type RegionObserver,
  type RequestRange,
  toHex,
} from '@stratakv/core'
import type { RawRequests } from '@stratakv/storage'
import { CopyBook } from './copy-book.ts'
import { type CopyFenceDeps, fencedCopies } from './copy-fence.ts'
import { KeyCopier } from './key-copier.ts'
import type { MovingStore } from './move-follower.ts'
import { type OwnRequest, ownRequestSource } from './own-request.ts'
import { RawGate } from './raw-gate.ts'
import { RegionChores } from './region-chores.ts'
import { V1Callers } from './v1-callers.ts'
import { v1WithoutCopies } from './v1-without-copies.ts'
import { v2OnV1 } from './v2-on-v1.ts'

export interface ApiMoveDeps extends CopyFenceDeps {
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
  readonly makeClient: (requestSource: string) => Pick<TikvClient, 'raw' | 'close'>
}

/** Maximum number of API V1 clients listed in a report. */
const maxReportedCallerCount = 10
const maxReportedObstacleCount = 5

/** State that exists only during one migration. */
interface Copying {
  readonly move: number
  readonly book: CopyBook
  readonly copier: KeyCopier
  readonly clients: Readonly<Record<OwnRequest['kind'], Pick<TikvClient, 'raw' | 'close'>>>
  readonly unobserve: () => void
}

/**
 * One store's side of the API V1 to V2 migration: it serves clients of both versions and copies the keys of its
 * regions.
 */
export class ApiMove implements MovingStore {
  /** Serves all raw requests of the store. */
  readonly requests: RawRequests
  readonly callers: V1Callers
  readonly #deps: ApiMoveDeps
  readonly #gate: RawGate
  readonly #chores: RegionChores
  #copying: Copying | undefined
  /** Ranges in which the current phase is complete. */
  #finished = new KeyRangeSet()
  /** Hex-encoded sample of the keys that block the migration, found in the `preparing` phase. */
  #obstacles: readonly string[] = []
  #step = 0

  constructor(deps: ApiMoveDeps) {
    const { kv, checksum, rawV1, rawV2, clock, regionById } = deps
    this.#deps = deps
    this.#chores = new RegionChores(deps)
    this.callers = new V1Callers(clock)
    this.#gate = new RawGate({
      clock,
      servers: {
        v1: rawV1,
        stored: fencedCopies(deps),
        v1WithoutCopies: v1WithoutCopies({ v1: rawV1, kv, regionById }),
        v2OnV1: v2OnV1({ kv, checksum, client: () => this.#passingClient() }),
        v2: rawV2,
      },
    })
    this.requests = this.#gate
  }

  async enter(state: MoveState): Promise<void> {
    const { placementDriver, startAbove } = this.#deps
    const { phase, move } = state
    this.#finished = new KeyRangeSet()
    this.#obstacles = []
    this.#step = state.step
    const hasCopies = phase === 'preparing' || phase === 'copying' || phase === 'stopping'
    if (hasCopies && this.#copying?.move !== move) {
      const ended = this.#endCopying()
      this.#copying = this.#beginCopying(move)
      await ended
    }
    // API V2 writes must be newer than all copies, whose timestamps also come from PD.
    if (phase === 'committed' || phase === 'finished') startAbove(await placementDriver.timestamps(1))
    // A newer state may have been entered during any await.
    if (this.#step !== state.step) return
    await this.#gate.enter(state)
    // The gate counts neither transactions nor requests from before the migration. The scan for blockers must see
    // their writes.
    if (phase === 'preparing') await this.#deps.awaitWritesInFlight()
    if (!hasCopies && this.#step === state.step) await this.#endCopying()
  }

  async work(phase: MovePhase): Promise<'worked' | 'idle'> {
    const { ledRegions, kv } = this.#deps
    if (phase === 'copying' || phase === 'stopping') {
      const { copier, book } = this.#copying!
      if (await copier.work()) return 'worked'
      if (phase === 'copying') return 'idle'
      // A write may be acknowledged before it is applied, and the tracker sees only applied writes. Taking a snapshot
      // waits for them.
      for (const { id } of ledRegions()) (await kv.snapshot({ regionId: id })).release()
      if (book.changedCount > 0) return 'worked'
      for (const range of this.#comparedRanges()) this.#finished.add(range)
      return 'idle'
    }
    if (this.#obstacles.length > 0) return 'idle'
    for (const region of ledRegions()) {
      const [gap] = this.#finished.gaps({ start: region.startKey, end: region.endKey })
      if (gap === undefined) continue
      const finished = await this.#chore(phase, region, gap)
      if (finished !== undefined) this.#finished.add(finished)
      return 'worked'
    }
    return 'idle'
  }

  done(phase: MovePhase): readonly RequestRange[] {
    return phase === 'copying' ? this.#comparedRanges() : this.#finished.ranges
  }

  report(): Omit<StoreReport, 'step' | 'done'> {
    const { book, copier } = this.#copying ?? {}
    return {
      v1Callers: this.callers.latest(maxReportedCallerCount),
      watchedSeconds: this.callers.watchedSeconds,
      comparedCount: copier?.comparedCount ?? 0,
      copiedCount: copier?.copiedCount ?? 0,
      waitingCount: book?.changedCount ?? 0,
      obstacles: this.#obstacles,
    }
  }

  close(): Promise<void> {
    return this.#endCopying()
  }

  #chore(phase: MovePhase, region: Region, gap: RequestRange): Promise<RequestRange | undefined> {
    switch (phase) {
      case 'preparing':
        return this.#prepare(region, gap)
      case 'returning':
        return this.#chores.removeCopies(region)
      case 'committed':
        return this.#chores.removeOldKeys(region, gap)
      default:
        return Promise.resolve(gap)
    }
  }

  async #prepare(region: Region, gap: RequestRange): Promise<RequestRange | undefined> {
    if (await this.#chores.splitAroundCopies(region)) return undefined
    const { keys, end } = await this.#chores.findObstacles(region, gap)
    this.#obstacles = keys.slice(0, maxReportedObstacleCount).map((key) => toHex(key))
    return keys.length === 0 ? { start: gap.start, end } : undefined
  }

  /** Ranges whose copies are verified, plus the destination range, which has nothing to copy. */
  #comparedRanges(): readonly RequestRange[] {
    const { ledRegions } = this.#deps
    const places = ledRegions().map(({ startKey: start, endKey: end }) => intersection({ start, end }, movedRange))
    return [...(this.#copying?.book.compared ?? []), ...places.filter((place) => !isEmpty(place))]
  }

  /** The client that forwards API V2 requests. @throws ClosedError if the migration has ended */
  #passingClient(): RawClient {
    if (this.#copying === undefined) throw new ClosedError('the migration to API V2')
    return this.#copying.clients.pass.raw
  }

  #beginCopying(move: number): Copying {
    const { makeClient, observe } = this.#deps
    const book = new CopyBook()
    const clients = {
      copy: makeClient(ownRequestSource({ kind: 'copy', move })),
      pass: makeClient(ownRequestSource({ kind: 'pass', move })),
    }
    const copier = new KeyCopier({ ...this.#deps, book, client: clients.copy.raw })
    return { move, book, copier, clients, unobserve: observe(book) }
  }

  async #endCopying(): Promise<void> {
    const copying = this.#copying
    this.#copying = undefined
    copying?.unobserve()
    if (copying === undefined) return
    await Promise.all([copying.clients.copy.close(), copying.clients.pass.close()])
  }
}
