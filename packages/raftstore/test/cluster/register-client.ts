import {
  type Clock,
  type KvContext,
  type Region,
  RegionError,
  randomBelow,
  type SeededRandom,
  sleep,
} from '@stratakv/core'
import { regionAt } from '../store-fixture.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

/** A key that only this client writes. Each write has a larger number. */
interface Register {
  readonly key: Uint8Array
  /** The last acknowledged number. No later read may see less. */
  acked: number
  /** The last number that was attempted. */
  attempted: number
  /** The largest number that a finished read has seen: no read that begins later may see less. */
  seen: number
  /** All numbers that finished reads have seen. */
  readonly found: Set<number>
  /** Numbers whose write got a region error: it was not written and never will be. */
  readonly rejected: Set<number>
}

/**
 * Writes to its own keys, one write at a time, and reads them, half of the time from any replica. It throws if a read
 * misses an acknowledged write, sees a number that was never written, or sees less than an earlier read. With one
 * writer per key, these checks amount to linearizability. It also throws if a read sees a number whose write was
 * rejected.
 */
export class RegisterClient {
  readonly #cluster: SimulatedCluster
  readonly #clock: Clock
  readonly #random: SeededRandom
  readonly #registers: Register[]
  writeCount = 0
  readCount = 0
  /** Number of reads that any replica could serve. */
  replicaReadCount = 0
  unknownCount = 0

  constructor(cluster: SimulatedCluster, random: SeededRandom, keys: readonly Uint8Array[]) {
    this.#cluster = cluster
    this.#clock = cluster.clock
    this.#random = random
    this.#registers = keys.map((key) => ({
      key,
      acked: 0,
      attempted: 0,
      seen: 0,
      found: new Set(),
      rejected: new Set(),
    }))
  }

  /** Writes and reads until `isOver` returns true. */
  async run(isOver: () => boolean): Promise<void> {
    const writers = this.#registers.map((register) => this.#write(register, isOver))
    const readers = this.#registers.map((register) => this.#read(register, isOver))
    await Promise.all([...writers, ...readers])
  }

  async #write(register: Register, isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      let value = 0
      const isDone = await this.#attempt(register.key, async (kv, context) => {
        // A new number for each attempt, because one with an unknown outcome may still be written later.
        const own = ++register.attempted
        value = own
        const bytes = new Uint8Array(8)
        new DataView(bytes.buffer).setFloat64(0, own)
        try {
          await kv.write(context, [{ type: 'put', cf: 'default', key: register.key, value: bytes }])
        } catch (error) {
          if (error instanceof RegionError) register.rejected.add(own)
          throw error
        }
      })
      if (isDone) {
        register.acked = Math.max(register.acked, value)
        this.writeCount++
      }
      await sleep(this.#clock, 1 + randomBelow(this.#random, 40))
    }
  }

  async #read(register: Register, isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      const minIndex = Math.max(register.acked, register.seen)
      let found = -1
      const replicaRead = randomBelow(this.#random, 2) === 0
      const isDone = await this.#attempt(register.key, async (kv, context) => {
        const snapshot = await kv.snapshot({ ...context, replicaRead })
        const value = await snapshot.get('default', register.key)
        found = value === undefined ? 0 : new DataView(value.buffer, value.byteOffset).getFloat64(0)
        snapshot.release()
      })
      if (isDone) {
        this.readCount++
        if (replicaRead) this.replicaReadCount++
        if (found < minIndex) throw new Error(`stale read: saw ${found}, expected at least ${minIndex}`)
        if (found > register.attempted)
          throw new Error(`read saw ${found}, but the last number written was ${register.attempted}`)
        register.seen = Math.max(register.seen, found)
        register.found.add(found)
        // A write may be rejected after a read has seen its value.
        const violations = [...register.rejected].filter((value) => register.found.has(value))
        if (violations.length > 0) throw new Error(`reads saw ${violations}, although the write was rejected`)
      }
      await sleep(this.#clock, 1 + randomBelow(this.#random, 20))
    }
  }

  /**
   * Tries the call at the stores that have the key's region. Returns false when all have rejected it, or when the
   * outcome is unknown.
   */
  async #attempt(
    key: Uint8Array,
    call: (kv: SimulatedCluster['stores'][number]['kv'], context: KvContext) => Promise<void>,
  ): Promise<boolean> {
    const stores = this.#cluster.stores
    const first = randomBelow(this.#random, Math.max(1, stores.length))
    for (let step = 0; step < stores.length; step++) {
      const { store, kv } = stores[(first + step) % stores.length]!
      const region: Region | undefined = regionAt(store, key)
      if (region === undefined) continue
      try {
        const outcome = await Promise.race([
          call(kv, { regionId: region.id, epoch: region.epoch }).then(() => 'done' as const),
          sleep(this.#clock, 5_000).then(() => 'late' as const),
        ])
        if (outcome === 'done') return true
        this.unknownCount++
        return false
      } catch (error) {
        if (error instanceof RegionError) continue
        this.unknownCount++
        return false
      }
    }
    return false
  }
}
