import {
  compareBytes,
  type Kv,
  keyInRange,
  type Modify,
  type Region,
  RegionError,
  randomBelow,
  type Timestamp,
} from '@stratakv/core'
import { appendTs, createLock, createWrite, encodeKey, encodeLock, encodeWrite, splitTs } from '@stratakv/mvcc'
import { forSeeds, type SeededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { LeaderRegions } from './support/leader-regions.ts'

const encoded = (name: string) => encodeKey(new TextEncoder().encode(name))

/** A store that chooses the timestamps of async commits and one-phase commits. */
class TestStore {
  readonly kv: Kv
  maxTs: Timestamp = 0n
  /** Keys of such writes that are in flight, with the start timestamps of their transactions. */
  readonly locks = new Map<Uint8Array, Timestamp>()

  constructor(kv: Kv) {
    this.kv = kv
  }

  updateMaxTs(timestamp: Timestamp): void {
    if (timestamp > this.maxTs) this.maxTs = timestamp
  }

  choose(startTs: Timestamp): Timestamp {
    return (startTs > this.maxTs ? startTs : this.maxTs) + 1n
  }
}

/**
 * Runs transactions of all kinds while regions split, merge and change leaders, and the resolved timestamps advance.
 */
class History {
  readonly world: LeaderRegions
  readonly #random: SeededRandom
  readonly #here: TestStore
  readonly #elsewhere: TestStore
  /**
   * The guarantees published for key ranges: every change not yet written commits above the timestamp. They must hold
   * forever.
   */
  readonly #promises: { readonly region: Region; readonly timestamp: Timestamp }[] = []
  readonly #events = new Map<string, Timestamp>()
  /** Changes that violated a guarantee. */
  readonly #violations: string[] = []
  /** Acknowledged writes that have not been reported to the observers yet. */
  readonly #acknowledged = new Set<Promise<void>>()
  #keyCount = 0
  #regionCount = 1

  constructor(random: SeededRandom) {
    this.#random = random
    this.world = new LeaderRegions({
      writes: {
        updateMaxTs: (timestamp) => this.#here.updateMaxTs(timestamp),
        minLockTs: ({ startKey, endKey }) =>
          [...this.#here.locks]
            .filter(([key]) => keyInRange(key, startKey, endKey))
            .reduce<Timestamp | undefined>((low, [, ts]) => (low === undefined || ts < low ? ts : low), undefined),
      },
      delay: () => this.#pause(),
      awaitApplied: async () => void (await Promise.allSettled(this.#acknowledged)),
    })
    const { regions, resolved } = this.world
    this.#here = new TestStore(regions)
    this.#elsewhere = new TestStore(regions.otherStore)
    regions.observe({
      // A new leader fetches a fresh timestamp before it chooses any itself.
      onBecomeLeader: () => this.#here.updateMaxTs(this.world.now()),
      onLoseLeadership: () => this.#elsewhere.updateMaxTs(this.world.now()),
      onWrite: (_region, { changes }) => this.#check(changes),
    })
    resolved.onAdvance((moved) => {
      for (const { region, term, resolvedTs } of moved) {
        const name = `${region.id} ${term} ${region.epoch.version}`
        const before = this.#events.get(name) ?? 0n
        if (resolvedTs <= before) this.#violations.push(`region ${region.id} went from ${before} to ${resolvedTs}`)
        this.#events.set(name, resolvedTs)
        this.#promises.push({ region, timestamp: resolvedTs })
      }
    })
  }

  async run(): Promise<void> {
    const transactions = Array.from({ length: 12 }, () => this.#transaction())
    await Promise.all([...transactions, this.#reshape(), this.#advance()])
    for (const { id } of this.world.regions.regions) {
      if (!this.world.leaderIds.includes(id)) await this.world.regions.winLeadership(id)
    }
    await this.world.resolved.advance()
    expect(this.#violations).toEqual([])
    expect(this.world.errors).toEqual([])
    // Nothing is locked any more, so every region has the newest timestamp.
    const newest = this.world.now() - 1n
    for (const id of this.world.leaderIds) expect(this.world.resolved.resolvedTsOf(id)).toBe(newest)
  }

  /** Yields for a random time. */
  async #pause(): Promise<void> {
    for (let count = randomBelow(this.#random, 12); count > 0; count--) await Promise.resolve()
  }

  async #transaction(): Promise<void> {
    const startTs = this.world.now()
    await this.#pause()
    const keys = Array.from({ length: 1 + randomBelow(this.#random, 2) }, () => {
      return encoded(`${randomBelow(this.#random, 10)} ${this.#keyCount++}`)
    })
    const kind = randomBelow(this.#random, 4)
    if (kind === 0) {
      const [key] = keys
      await this.#write(key!, startTs, (store) => [record(key!, startTs, store.choose(startTs))])
      return
    }
    if (kind === 1) await Promise.all(keys.map((key) => this.#write(key, undefined, () => [lock(key, startTs, true)])))
    let commitTs = 0n
    for (const key of keys) {
      await this.#write(key, kind === 2 ? startTs : undefined, (store) => {
        const minCommitTs = store.choose(startTs)
        if (kind === 2 && minCommitTs > commitTs) commitTs = minCommitTs
        return [lock(key, startTs)]
      })
      await this.#pause()
    }
    if (kind !== 2) commitTs = this.world.now()
    const isRolledBack = randomBelow(this.#random, 4) === 0
    for (const key of keys) {
      await this.#pause()
      const unlock: Modify = { type: 'delete', cf: 'lock', key }
      await this.#write(key, undefined, () => (isRolledBack ? [unlock] : [unlock, record(key, startTs, commitTs)]))
    }
  }

  /**
   * Writes to the leader of the key's region, wherever that is, until it accepts the write. `lockTs`: locks the key in
   * memory meanwhile.
   */
  async #write(key: Uint8Array, lockTs: Timestamp | undefined, decide: (store: TestStore) => Modify[]): Promise<void> {
    for (;;) {
      const { id } = this.world.regions.regions.find((region) => keyInRange(key, region.startKey, region.endKey))!
      const store = this.world.leaderIds.includes(id) ? this.#here : this.#elsewhere
      const changes = decide(store)
      if (lockTs !== undefined) store.locks.set(key, lockTs)
      try {
        // The write is acknowledged once it can no longer fail. It reaches the engine later, as in a real store.
        await new Promise<void>((resolve, reject) => {
          const written = store.kv.write({ regionId: id }, changes, (stage) => {
            if (stage !== 'proposed') return
            this.#acknowledged.add(written)
            resolve()
          })
          written.catch(reject).finally(() => this.#acknowledged.delete(written))
        })
        return
      } catch (error) {
        if (!(error instanceof RegionError)) throw error
        await this.#pause()
      } finally {
        store.locks.delete(key)
      }
    }
  }

  async #advance(): Promise<void> {
    const running: Promise<void>[] = []
    for (let count = 0; count < 20; count++) {
      running.push(this.world.resolved.advance())
      await this.#pause()
      for (const region of this.world.regions.regions) {
        this.#promises.push({ region, timestamp: this.world.resolved.safeTimestamps.getSafeTs(region.id, 0) })
        this.#promises.push({ region, timestamp: this.world.resolved.resolvedTsOf(region.id) ?? 0n })
      }
    }
    await Promise.all(running)
  }

  /** Splits and merges regions and changes their leaders, one at a time. */
  async #reshape(): Promise<void> {
    const { regions } = this.world
    for (let count = 0; count < 12; count++) {
      await this.#pause()
      const all = [...regions.regions].sort((left, right) => compareBytes(left.startKey, right.startKey))
      const at = randomBelow(this.#random, all.length)
      const region = all[at]!
      const isLed = this.world.leaderIds.includes(region.id)
      const neighbor = all[at + 1]
      const splitKey = encoded(`${randomBelow(this.#random, 10)}`)
      const canSplit =
        keyInRange(splitKey, region.startKey, region.endKey) && compareBytes(splitKey, region.startKey) > 0
      const step = randomBelow(this.#random, 4)
      if (step < 2 && canSplit) {
        const id = 10 * ++this.#regionCount
        await regions.split(region.id, splitKey, { regionId: id, peerIds: [id + 1] })
      } else if (!isLed) await regions.winLeadership(region.id)
      else if (step === 3) await regions.loseLeadership(region.id)
      else if (neighbor !== undefined && this.world.leaderIds.includes(neighbor.id)) {
        await regions.merge(region.id, neighbor.id)
      }
    }
  }

  #check(changes: readonly Modify[]): void {
    for (const change of changes) {
      if (change.type !== 'put' || change.cf !== 'write') continue
      const { key, timestamp } = splitTs(change.key)
      for (const { region, timestamp: promised } of this.#promises) {
        if (timestamp > promised || !keyInRange(key, region.startKey, region.endKey)) continue
        this.#violations.push(`region ${region.id} resolved ${promised}, but a change then committed at ${timestamp}`)
      }
    }
  }
}

function lock(key: Uint8Array, startTs: Timestamp, isPessimistic = false): Modify {
  const kind = isPessimistic ? 'pessimistic' : 'put'
  return { type: 'put', cf: 'lock', key, value: encodeLock(createLock({ kind, primary: key, startTs, ttlMs: 3000 })) }
}

function record(key: Uint8Array, startTs: Timestamp, commitTs: Timestamp): Modify {
  return { type: 'put', cf: 'write', key: appendTs(key, commitTs), value: encodeWrite(createWrite('put', startTs)) }
}

describe('a resolved timestamp', () => {
  it('stays true whatever happens to its region, and never decreases within a term and version', async () => {
    await forSeeds(300, (_seed, random) => new History(random).run())
  })
})
