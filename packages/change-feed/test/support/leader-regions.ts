import { emptyBytes, type KvSnapshot, type Region, type RegionId, type Term, type Timestamp } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { LocalRegions, simulatedClock } from '@stratakv/testkit'
import { type InFlightWrites, type LeaderView, type ResolvedRegion, ResolvedTimestamps } from '../../src/index.ts'

const wholeRegion: Region = {
  id: 1,
  startKey: emptyBytes,
  endKey: emptyBytes,
  epoch: { confVer: 1, version: 1 },
  peers: [{ id: 2, storeId: 1, role: 'voter' }],
}

export interface LeaderRegionsOptions {
  readonly maxLockBytes?: number
  readonly writes?: InFlightWrites
  /** Default: resolves immediately. `LocalRegions` acknowledges a write after notifying the observers. */
  readonly awaitApplied?: () => Promise<void>
  /** Delays each write before it reaches the engine. */
  readonly delay?: () => Promise<void>
  /** Returns the regions that other stores confirm. Default: no leader needs confirmation. */
  readonly confirm?: (views: readonly LeaderView[]) => Promise<ReadonlySet<RegionId>>
}

/** The regions of one store, with their resolved timestamps and a counter in place of PD. */
export class LeaderRegions {
  readonly engine = createMemoryEngine()
  readonly clock = simulatedClock()
  readonly regions: LocalRegions
  readonly resolved: ResolvedTimestamps
  /** The published resolved timestamps, in order. */
  readonly published: ResolvedRegion[] = []
  readonly errors: Error[] = []
  readonly #leaderTerms = new Map<RegionId, Term>()
  #timestamp: Timestamp = 100n

  constructor(options: LeaderRegionsOptions = {}) {
    const { confirm, delay } = options
    const { engine } = this
    const write = engine.write.bind(engine)
    if (delay !== undefined) engine.write = (...change) => delay().then(() => write(...change))
    this.regions = new LocalRegions({ engine, storeId: 1, regions: [wholeRegion] })
    this.resolved = new ResolvedTimestamps(
      {
        clock: this.clock,
        placementDriver: { timestamps: async () => this.now() },
        leaders: {
          view: (id) => this.#view(id, confirm === undefined),
          snapshot: (id) => this.#snapshot(id),
          awaitApplied: options.awaitApplied ?? (async () => {}),
          confirm: confirm ?? (async () => new Set()),
        },
        writes: options.writes ?? { updateMaxTs() {}, minLockTs: () => undefined },
        onError: (error) => this.errors.push(error),
      },
      { maxLockBytes: options.maxLockBytes ?? 1_000_000 },
    )
    this.regions.observe({
      onBecomeLeader: ({ id }, term) => this.#leaderTerms.set(id, term),
      onLoseLeadership: ({ id }) => this.#leaderTerms.delete(id),
    })
    this.regions.observe(this.resolved)
    this.resolved.onAdvance((regions) => this.published.push(...regions))
  }

  /** A new timestamp. */
  now(): Timestamp {
    return ++this.#timestamp
  }

  get leaderIds(): readonly RegionId[] {
    return [...this.#leaderTerms.keys()]
  }

  region(id: RegionId): Region | undefined {
    return this.regions.regions.find((region) => region.id === id)
  }

  #view(id: RegionId, isLeadershipConfirmed: boolean): LeaderView | undefined {
    const term = this.#leaderTerms.get(id)
    return term === undefined ? undefined : { region: this.region(id)!, term, appliedIndex: 0, isLeadershipConfirmed }
  }

  #snapshot(id: RegionId): KvSnapshot | undefined {
    return this.#leaderTerms.has(id) ? this.regions.snapshot({ regionId: id }) : undefined
  }
}
