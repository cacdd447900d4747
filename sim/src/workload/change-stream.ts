import type { TikvClient } from '@stratakv/client'
import { randomBelow, type SeededRandom, sleep } from '@stratakv/core'
import { ChangeReplay } from '../check/change-replay.ts'
import { pick } from '../pick.ts'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

export const feedPrefix = 't/feed/'
/** The first character of each key after the prefix. Varying this character spreads the keys over several regions. */
export const feedLetters = [...'abcdefghijklmnop']
const consumerCount = 3
/** Average number of batches after which a consumer restarts from its checkpoint. */
const batchesPerRestart = 60
/**
 * Average number of batches between snapshot comparisons. Comparisons are rare, because a snapshot read resolves locks
 * that the change feed would otherwise have to wait for.
 */
const batchesPerSnapshot = 40

/**
 * Writers run transactions while consumers with different buffer sizes subscribe to `changes()`. Each consumer must
 * receive exactly the committed versions, in order, and the state that results from replaying them must match a
 * snapshot at the consumer's checkpoint.
 */
export class ChangeStreamWorkload implements Workload {
  readonly name = 'change stream'
  /** The first `consumerCount` clients are consumers; the rest are writers. */
  readonly clientCount = consumerCount + 2
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #violations: string[] = []
  readonly #written = new Set<string>()
  readonly #bufferSizes: readonly (number | undefined)[]
  /** Changes are dropped and read again only if the spill file is full too. */
  readonly #maxSpillBytes: number | undefined
  /**
   * Maximum pause between writes. Long pauses leave some regions idle, so that a missed change is not masked by a later
   * change in the same region.
   */
  readonly #maxPauseMs: number
  #replays: ChangeReplay[] = []
  #valueCount = 0
  #finalTs: bigint | undefined

  constructor(random: SeededRandom) {
    this.#bufferSizes = [
      1000 + randomBelow(random, 3000),
      3000 + randomBelow(random, 6000),
      pick(random, [20_000, undefined]),
    ]
    this.#maxPauseMs = pick(random, [1, 400, 1000])
    this.#maxSpillBytes = pick(random, [0, 0, 2000, undefined])
  }

  async prepare(client: TikvClient): Promise<void> {
    const from = await client.timestamp()
    this.#replays = this.#bufferSizes.map(
      (maxBufferBytes) =>
        new ChangeReplay({ prefix: feedPrefix, kind: 'txn', maxBufferBytes, maxSpillBytes: this.#maxSpillBytes }, from),
    )
  }

  async step({ id, client, clock, random }: WorkloadClient): Promise<void> {
    const replay = this.#replays[id - 1]
    // Outside the `try`, because the change feed must not fail under any fault.
    await replay?.next(client)
    try {
      if (replay === undefined) await this.#write(client, random)
      else if (randomBelow(random, batchesPerSnapshot) === 0) await this.#compareSnapshot(client, replay)
      this.counts.done++
    } catch (error) {
      if (isOutcomeUnknown(error)) this.counts.unknown++
      else this.counts.failed++
    }
    if (replay === undefined) await sleep(clock, randomBelow(random, this.#maxPauseMs))
    else if (randomBelow(random, batchesPerRestart) === 0) await replay.disconnect()
  }

  async #write(client: TikvClient, random: SeededRandom): Promise<void> {
    const changes = Array.from({ length: 1 + randomBelow(random, 3) }, () => ({
      key: `${feedPrefix}${pick(random, feedLetters)}/${randomBelow(random, 6)}`,
      value: randomBelow(random, 4) === 0 ? undefined : this.#newValue(random),
    }))
    await client.txn(
      (txn) => {
        for (const { key, value } of changes) {
          this.#written.add(key)
          if (value === undefined) txn.delete(key)
          else txn.put(key, value)
        }
      },
      { asyncCommit: randomBelow(random, 2) === 0, onePhaseCommit: randomBelow(random, 2) === 0 },
    )
  }

  /**
   * Returns a unique value. Some values are long, so that they are stored in the default CF instead of the write
   * record.
   */
  #newValue(random: SeededRandom): string {
    return `v${++this.#valueCount}${randomBelow(random, 4) === 0 ? '.'.repeat(300) : ''}`
  }

  async #compareSnapshot(client: TikvClient, replay: ChangeReplay): Promise<void> {
    const snapshot = await client.snapshot({ at: replay.checkpoint })
    const stored = new Map<string, string>()
    for await (const { key, value } of snapshot.scan({ prefix: feedPrefix }))
      stored.set(decodeUtf8(key), decodeUtf8(value))
    this.#violations.push(...replay.differences(stored))
  }

  async catchUp(client: TikvClient): Promise<boolean> {
    this.#finalTs ??= await client.timestamp()
    for (const replay of this.#replays) {
      // Only a delivered change counts as progress. Otherwise a checkpoint that advances too slowly to reach
      // `#finalTs` would keep resetting the caller's timeout.
      while (replay.checkpoint < this.#finalTs) if ((await replay.next(client)) > 0) return true
    }
    return false
  }

  async check(client: TikvClient): Promise<string[]> {
    for (const replay of this.#replays) {
      await replay.disconnect()
      await this.#compareSnapshot(client, replay)
    }
    // Other workloads may also write keys with this prefix.
    for (const key of new Set([...this.#written, ...this.#replays.flatMap(({ history }) => [...history.keys()])])) {
      const { versions } = await client.versions(key)
      for (const replay of this.#replays) replay.checkHistory(key, versions)
    }
    return [...this.#replays.flatMap(({ violations }) => violations), ...this.#violations]
  }
}
