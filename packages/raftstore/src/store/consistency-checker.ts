import {
  type Checksum,
  type Clock,
  type EngineSnapshot,
  equalBytes,
  type Instant,
  type KvEngine,
  type LogIndex,
  type Region,
  type RegionId,
  sleep,
  type Timer,
} from '@stratakv/core'
import type { CommandBody } from '../command/region-command.ts'
import { inconsistentReplicaError } from '../errors.ts'
import { dataEndKey, dataKey, regionStateKey } from '../keys.ts'
import { snapshotColumnFamilies } from '../snapshot/snapshot-format.ts'
import type { ReplicaTable } from './replica-table.ts'

export interface ConsistencyCheckerDeps {
  readonly engine: KvEngine
  readonly clock: Clock
  readonly checksum: Checksum
  readonly replicas: ReplicaTable
  /** Called when a local replica differs from its leader or cannot be read. */
  readonly onFailed: (error: Error) => void
}

export interface ConsistencyCheckerOptions {
  /**
   * `raftstore.consistency-check-interval`. With 0 this store starts no checks, but still takes part in those that
   * other stores start.
   */
  readonly intervalMs: number
}

/** The hash of a replica's data at one log index. */
interface HashState {
  readonly index: LogIndex
  /** `undefined` until it is computed. */
  hash?: Uint8Array
  /** The leader's hash at `index`, once it is known. */
  expected?: Uint8Array
}

/**
 * The consistency check method, stored in the first byte of a command's `context`. With the raw method, the hash covers
 * all keys and values. (TiKV components/raftstore/src/coprocessor/consistency_check.rs.)
 */
const rawMethod = 0

/** The scan yields after this many key-value pairs, so that a large region does not block the event loop. */
const pairsPerYield = 2_000

/**
 * Once per interval, checks the least recently checked region that this store leads. The leader proposes ComputeHash,
 * and every replica hashes its data when it applies that entry. The leader then proposes VerifyHash with its own hash.
 * A store whose replica has a different hash stops.
 */
export class ConsistencyChecker {
  readonly #deps: ConsistencyCheckerDeps
  readonly #intervalMs: number
  /** The newest check of each region. */
  readonly #hashStates = new Map<RegionId, HashState>()
  readonly #startedAt = new Map<RegionId, Instant>()
  /** Hashes are computed one after another, because each reads a whole region. */
  #computing: Promise<void> = Promise.resolve()
  #timer: Timer | undefined
  #isClosed = false
  #passedCount = 0

  constructor(deps: ConsistencyCheckerDeps, { intervalMs }: ConsistencyCheckerOptions) {
    this.#deps = deps
    this.#intervalMs = intervalMs
    this.#scheduleNext()
  }

  /** Number of checks in which a local replica matched its leader. */
  get passedCount(): number {
    return this.#passedCount
  }

  /** Must be called while the entry at `index` is the last one applied, because it hashes the engine's current data. */
  compute(region: Region, index: LogIndex, context: Uint8Array): void {
    // Only the raw method is supported. Checks with another method are skipped.
    if (this.#isClosed || context[0] !== rawMethod) return
    const state: HashState = { index }
    this.#hashStates.set(region.id, state)
    const snapshot = this.#deps.engine.snapshot()
    this.#computing = this.#computing
      .then(() => (this.#isCurrent(region.id, state) ? this.#compute(region, state, snapshot, context) : undefined))
      .catch((error: Error) => {
        if (!this.#isClosed) this.#deps.onFailed(error)
      })
      .finally(() => snapshot.release())
  }

  /** Verifies the local hash against the leader's hash at `index`. */
  verify(regionId: RegionId, index: LogIndex, hash: Uint8Array): void {
    const state = this.#hashStates.get(regionId)
    // No local hash exists for that index, because the replica is new or has received a snapshot since.
    if (this.#isClosed || state?.index !== index) return
    state.expected = hash
    this.#compare(regionId, state)
  }

  /** Must be called when the region's replica is removed or replaced. */
  onReplicaRemoved(regionId: RegionId): void {
    this.#hashStates.delete(regionId)
    this.#startedAt.delete(regionId)
  }

  /** Aborts a running computation. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#computing
  }

  #scheduleNext(): void {
    if (this.#intervalMs === 0 || this.#isClosed) return
    this.#timer = this.#deps.clock.after(this.#intervalMs, () => {
      this.#startCheck()
      this.#scheduleNext()
    })
  }

  #startCheck(): void {
    let next: { regionId: RegionId; startedAt: Instant } | undefined
    for (const { regionId, isLeader } of this.#deps.replicas.values()) {
      const startedAt = this.#startedAt.get(regionId) ?? Number.NEGATIVE_INFINITY
      if (isLeader && (next === undefined || startedAt < next.startedAt)) next = { regionId, startedAt }
    }
    if (next === undefined) return
    this.#startedAt.set(next.regionId, this.#deps.clock.now())
    this.#propose(next.regionId, { type: 'compute-hash', context: Uint8Array.of(rawMethod) })
  }

  /** A lost command is not retried, because the next interval starts another check. */
  #propose(regionId: RegionId, body: CommandBody): void {
    const replica = this.#deps.replicas.get(regionId)
    if (replica?.isLeader) replica.propose({ epoch: replica.region.epoch, body }).catch(() => {})
  }

  #isCurrent(regionId: RegionId, state: HashState): boolean {
    return !this.#isClosed && this.#hashStates.get(regionId) === state
  }

  async #compute(region: Region, state: HashState, snapshot: EngineSnapshot, context: Uint8Array): Promise<void> {
    const { checksum, clock } = this.#deps
    let crc = 0
    let count = 0
    const add = (bytes: Uint8Array) => {
      crc = checksum.crc32(bytes, crc)
    }

    for (const cf of snapshotColumnFamilies) {
      const cursor = snapshot.iterate(cf, {
        lowerBound: dataKey(region.startKey),
        upperBound: dataEndKey(region.endKey),
      })
      try {
        for (let isValid = await cursor.seekToFirst(); isValid; isValid = await cursor.next()) {
          add(cursor.key)
          add(cursor.value)
          if (++count % pairsPerYield !== 0) continue
          await sleep(clock, 0)
          if (!this.#isCurrent(region.id, state)) return
        }
      } finally {
        cursor.close()
      }
    }

    const stateKey = regionStateKey(region.id)
    add(stateKey)
    add((await snapshot.get('raft', stateKey)) ?? new Uint8Array(0))
    if (!this.#isCurrent(region.id, state)) return

    const hash = new Uint8Array(4)
    new DataView(hash.buffer).setUint32(0, crc)
    state.hash = hash
    this.#compare(region.id, state)
    this.#propose(region.id, { type: 'verify-hash', index: state.index, hash, context })
  }

  #compare(regionId: RegionId, { index, hash, expected }: HashState): void {
    if (hash === undefined || expected === undefined) return
    this.#hashStates.delete(regionId)
    if (equalBytes(hash, expected)) this.#passedCount++
    else this.#deps.onFailed(inconsistentReplicaError(regionId, index, expected, hash))
  }
}
