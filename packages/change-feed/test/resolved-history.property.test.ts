import {
  below,
  compareBytes,
  type Kv,
  keyInRange,
  type Modify,
  type Region,
  RegionError,
  type Timestamp,
} from '@stratakv/core'
import { appendTs, createLock, createWrite, encodeKey, encodeLock, encodeWrite, splitTs } from '@stratakv/mvcc'
import { forSeeds, type SeededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { LedRegions } from './support/led-regions.ts'

const encoded = (name: string) => encodeKey(new TextEncoder().encode(name))

/** A store that chooses the timestamps of async commits and one-phase commits. */
class Place {
  readonly kv: Kv
  maxTs: Timestamp = 0n
  /** Keys of such writes that are in flight, with the start timestamps of their transactions. */
  readonly locks = new Map<Uint8Array, Timestamp>()

  constructor(kv: Kv) {
    this.kv = kv
  }

  raise(timestamp: Timestamp): void {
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
  readonly world: LedRegions
  readonly #random: SeededRandom
  readonly #here: Place
  readonly #elsewhere: Place
  /**
   * The guarantees published for key ranges: every change not yet written commits above the timestamp. They must hold
   * forever.
   */
  readonly #promises: { readonly region: Region; readonly timestamp: Timestamp }[] = []
  readonly #told = new Map<string, Timestamp>()
  /** Changes that violated a guarantee. */
  readonly #broken: string[] = []
  /** Acknowledged writes that have not been reported to the observers yet. */
  readonly #answered = new Set<Promise<void>>()
  #keyCount = 0
  #regionCount = 1

  constructor(random: SeededRandom) {
    this.#random = random
    this.world = new LedRegions({
      writes: {
        raise: (timestamp) => this.#here.raise(timestamp),
        lowest: ({ startKey, endKey }) =>
          [...this.#here.locks]
            .filter(([key]) => keyInRange(key, startKey, endKey))
            .reduce<Timestamp | undefined>((low, [, ts]) => (low === undefined || ts < low ? ts : low), undefined),
      },
      delay: () => this.#pause(),
      awaitApplied: async () => void (await Promise.allSettled(this.#answered)),
    })
    const { regions, resolved } = this.world
    this.#here = new Place(regions)
    this.#elsewhere = new Place(regions.elsewhere)
    regions.observe({
      // A new leader fetches a fresh timestamp before it chooses any itself.
      onBeginLeading: () => this.#here.raise(this.world.now()),
      onEndLeading: () => this.#elsewhere.raise(this.world.now()),
      onWrite: (_region, { changes }) => this.#check(changes),
    })
    resolved.onAdvance((moved) => {
      for (const { region, term, resolvedTs } of moved) {
        const name = `${region.id} ${term} ${region.epoch.version}`
        const before = this.#told.get(name) ?? 0n
        if (resolvedTs <= before) this.#broken.push(`region ${region.id} went from ${before} to ${resolvedTs}`)
        this.#told.set(name, resolvedTs)
        this.#promises.push({ region, timestamp: resolvedTs })
      }
    })
  }

  async run(): Promise<void> {
    const transactions = Array.from({ length: 12 }, () => this.#transaction())
    await Promise.all([...transactions, this.#reshape(), this.#advance()])
    for (const { id } of this.world.regions.regions) {
      if (!this.world.ledIds.includes(id)) await this.world.regions.winLeadership(id)
    }
    await this.world.resolved.advance()
    expect(this.#broken).toEqual([])
    expect(this.world.errors).toEqual([])
    // Nothing is locked any more, so every region has the newest timestamp.
    const newest = this.world.now() - 1n
    for (const id of this.world.ledIds) expect(this.world.resolved.of(id)).toBe(newest)
  }

  /** Yields for a random time. */
  async #pause(): Promise<void> {
    for (let count = below(this.#random, 12); count > 0; count--) await Promise.resolve()
  }

  async #transaction(): Promise<void> {
    const startTs = this.world.now()
    await this.#pause()
    const keys = Array.from({ length: 1 + below(this.#random, 2) }, () => {
      return encoded(`${below(this.#random, 10)} ${this.#keyCount++}`)
    })
    const kind = below(this.#random, 4)
    if (kind === 0) {
      const [key] = keys
      await this.#write(key!, startTs, (place) => [record(key!, startTs, place.choose(startTs))])
      return
    }
    if (kind === 1) await Promise.all(keys.map((key) => this.#write(key, undefined, () => [lock(key, startTs, true)])))
    let commitTs = 0n
    for (const key of keys) {
      await this.#write(key, kind === 2 ? startTs : undefined, (place) => {
        const minCommitTs = place.choose(startTs)
        if (kind === 2 && minCommitTs > commitTs) commitTs = minCommitTs
        return [lock(key, startTs)]
      })
      await this.#pause()
    }
    if (kind !== 2) commitTs = this.world.now()
    const isRolledBack = below(this.#random, 4) === 0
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
  async #write(key: Uint8Array, lockTs: Timestamp | undefined, decide: (place: Place) => Modify[]): Promise<void> {
    for (;;) {
      const { id } = this.world.regions.regions.find((region) => keyInRange(key, region.startKey, region.endKey))!
      const place = this.world.ledIds.includes(id) ? this.#here : this.#elsewhere
      const changes = decide(place)
      if (lockTs !== undefined) place.locks.set(key, lockTs)
      try {
        // The write is acknowledged once it can no longer fail. It reaches the engine later, as in a real store.
        await new Promise<void>((resolve, reject) => {
          const written = place.kv.write({ regionId: id }, changes, (stage) => {
            if (stage !== 'proposed') return
            this.#answered.add(written)
            resolve()
          })
          written.catch(reject).finally(() => this.#answered.delete(written))
        })
        return
      } catch (error) {
        if (!(error instanceof RegionError)) throw error
        await this.#pause()
      } finally {
        place.locks.delete(key)
      }
    }
  }

  async #advance(): Promise<void> {
    const running: Promise<void>[] = []
    for (let count = 0; count < 20; count++) {
      running.push(this.world.resolved.advance())
      await this.#pause()
      for (const region of this.world.regions.regions) {
        this.#promises.push({ region, timestamp: this.world.resolved.safe.at(region.id, 0) })
        this.#promises.push({ region, timestamp: this.world.resolved.of(region.id) ?? 0n })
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
      const at = below(this.#random, all.length)
      const region = all[at]!
      const isLed = this.world.ledIds.includes(region.id)
      const neighbour = all[at + 1]
      const splitKey = encoded(`${below(this.#random, 10)}`)
      const canSplit =
        keyInRange(splitKey, region.startKey, region.endKey) && compareBytes(splitKey, region.startKey) > 0
      const step = below(this.#random, 4)
      if (step < 2 && canSplit) {
        const id = 10 * ++this.#regionCount
        await regions.split(region.id, splitKey, { regionId: id, peerIds: [id + 1] })
      } else if (!isLed) await regions.winLeadership(region.id)
      else if (step === 3) await regions.loseLeadership(region.id)
      else if (neighbour !== undefined && this.world.ledIds.includes(neighbour.id)) {
        await regions.merge(region.id, neighbour.id)
      }
    }
  }

  #check(changes: readonly Modify[]): void {
    for (const change of changes) {
      if (change.type !== 'put' || change.cf !== 'write') continue
      const { key, timestamp } = splitTs(change.key)
      for (const { region, timestamp: promised } of this.#promises) {
        if (timestamp > promised || !keyInRange(key, region.startKey, region.endKey)) continue
        this.#broken.push(`region ${region.id} resolved ${promised}, but a change then committed at ${timestamp}`)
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
