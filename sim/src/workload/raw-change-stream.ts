import type { TikvClient } from '@stratakv/client'
import { composeTimestamp, physicalMs, randomBelow, type Timestamp } from '@stratakv/core'
import { ChangeReplay } from '../check/change-replay.ts'
import { isOutcomeUnknown } from './failure.ts'
import { decodeUtf8, type Workload, type WorkloadClient } from './workload.ts'

const prefix = 'r/feed/'
const keysPerWriter = 8
/**
 * Upper bound on how far the timestamp of a raw write can lag behind a timestamp that a client obtained earlier. The
 * lag arises because stores prefetch timestamps for raw writes.
 */
const maxPrefetchLagMs = 60_000
/** Average number of batches after which the consumer restarts from its checkpoint. */
const batchesPerRestart = 40

/** An acknowledged write. `timestamp` was fetched from PD after the acknowledgement. */
interface AcknowledgedWrite {
  readonly key: string
  /** Sequence number of the write. A deletion is always the key's last write, and has the number Infinity. */
  readonly sequence: number
  readonly timestamp: Timestamp
}

/**
 * Raw writes in API V2, and one client that consumes their change stream. Raw keys cannot be read at a past timestamp,
 * so each key has a single writer that numbers its writes. At each checkpoint, the stream must have delivered every
 * write acknowledged before the checkpoint, and each key's sequence numbers must never decrease.
 */
export class RawChangeStreamWorkload implements Workload {
  readonly name = 'raw change stream'
  /** Client 1 is the consumer; the others are writers. */
  readonly clientCount = 3
  readonly counts = { done: 0, failed: 0, unknown: 0 }
  readonly #violations: string[] = []
  /** The sequence number of the last write that the stream delivered for each key. */
  readonly #seen = new Map<string, number>()
  /** Acknowledged writes whose timestamp is still above the checkpoint, in timestamp order for each writer. */
  #acknowledged: AcknowledgedWrite[] = []
  #replay!: ChangeReplay
  #writeCount = 0
  /**
   * Counter for generating new keys. A write with an unknown outcome may still take effect later, so the writer stops
   * using that key and generates a new one.
   */
  #keyCount = 0
  /** The current key of each slot. Each writer has `keysPerWriter` slots. */
  readonly #keysBySlot = new Map<string, string>()
  /** Keys that may have been deleted. */
  readonly #deleted = new Set<string>()
  readonly #maxBufferBytes: number | undefined

  constructor(maxBufferBytes: number | undefined) {
    this.#maxBufferBytes = maxBufferBytes
  }

  async prepare(client: TikvClient): Promise<void> {
    const now = await client.timestamp()
    this.#replay = new ChangeReplay(
      { prefix, kind: 'raw', maxBufferBytes: this.#maxBufferBytes },
      composeTimestamp(physicalMs(now) - maxPrefetchLagMs, 0),
    )
  }

  async step(actor: WorkloadClient): Promise<void> {
    if (actor.id > 1) return this.#write(actor)
    await this.#consumeBatch(actor.client)
    this.counts.done++
    if (randomBelow(actor.random, batchesPerRestart) === 0) await this.#replay.disconnect()
  }

  async #write({ id, client, random }: WorkloadClient): Promise<void> {
    const slot = `${String.fromCharCode(0x61 + 2 * randomBelow(random, keysPerWriter))}/${id}`
    const key = this.#keysBySlot.get(slot) ?? `${prefix}${slot}/${++this.#keyCount}`
    this.#keysBySlot.set(slot, key)
    const isDelete = randomBelow(random, 10) === 0
    const sequence = isDelete ? Number.POSITIVE_INFINITY : ++this.#writeCount
    try {
      if (isDelete) {
        this.#keysBySlot.delete(slot)
        this.#deleted.add(key)
        await client.raw.delete(key)
      } else await client.raw.put(key, `${sequence}`)
      this.#acknowledged.push({ key, sequence, timestamp: await client.timestamp() })
      this.counts.done++
    } catch (error) {
      this.#keysBySlot.delete(slot)
      if (isOutcomeUnknown(error)) this.counts.unknown++
      else this.counts.failed++
    }
  }

  async #consumeBatch(client: TikvClient): Promise<void> {
    await this.#replay.next(client)
    const { checkpoint, values } = this.#replay
    for (const [key, value] of values) {
      const before = this.#seen.get(key) ?? 0
      if (Number(value) < before)
        this.#violations.push(`${key} is out of order in the stream: write ${before} arrived before write ${value}`)
      this.#seen.set(key, Number(value))
    }
    const isReached = ({ timestamp }: AcknowledgedWrite) => timestamp <= checkpoint
    for (const { key, sequence } of this.#acknowledged.filter(isReached)) {
      const isDeleted = this.#deleted.has(key) && !values.has(key)
      const seen = isDeleted ? Number.POSITIVE_INFINITY : (this.#seen.get(key) ?? 0)
      if (seen < sequence)
        this.#violations.push(`at checkpoint ${checkpoint}, ${key} has sequence number ${seen}, expected ${sequence}`)
    }
    this.#acknowledged = this.#acknowledged.filter((write) => !isReached(write))
  }

  async check(client: TikvClient): Promise<string[]> {
    const now = await client.timestamp()
    while (this.#replay.checkpoint < now) await this.#consumeBatch(client)
    await this.#replay.disconnect()
    const stored = new Map<string, string>()
    for await (const { key, value } of client.raw.scan({ prefix })) stored.set(decodeUtf8(key), decodeUtf8(value))
    return [...this.#replay.violations, ...this.#violations, ...this.#replay.differences(stored)]
  }
}
