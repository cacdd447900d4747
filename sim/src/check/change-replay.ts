import type { ChangeBatch, ChangeKind, KeyVersion, TikvClient } from '@stratakv/client'
import type { Timestamp } from '@stratakv/core'
import { decodeUtf8 } from '../workload/workload.ts'

export interface WatchedKeys {
  readonly prefix: string
  readonly kind: ChangeKind
  readonly maxBufferBytes?: number | undefined
  readonly maxSpillBytes?: number | undefined
}

/** Replays a change stream into a map. If no change was lost, the map equals the stored data as of the checkpoint. */
export class ChangeReplay {
  readonly values = new Map<string, string>()
  /** All delivered changes of each key, as formatted by `describeChange`. */
  readonly history = new Map<string, string[]>()
  /** Descriptions of the violations found in the stream itself. */
  readonly violations: string[] = []
  readonly #keys: WatchedKeys
  #checkpoint: Timestamp
  #batches: AsyncIterator<ChangeBatch> | undefined

  /** @param from timestamp at which the stream starts; the watched range must be empty at that timestamp */
  constructor(keys: WatchedKeys, from: Timestamp) {
    this.#keys = keys
    this.#checkpoint = from
  }

  get checkpoint(): Timestamp {
    return this.#checkpoint
  }

  /** Applies the next batch and returns the number of changes in it. Rejects if the stream ends unexpectedly. */
  async next(client: TikvClient): Promise<number> {
    this.#batches ??= client
      .changes({ ...this.#keys, from: this.#checkpoint })
      .batches()
      [Symbol.asyncIterator]()
    const { value } = await this.#batches.next()
    this.#apply(value)
    return value.changes.length
  }

  #apply({ changes, checkpoint }: ChangeBatch): void {
    let previousTs = this.#checkpoint
    for (const { key, value, timestamp } of changes) {
      const name = decodeUtf8(key)
      if (timestamp <= this.#checkpoint)
        this.violations.push(
          `a change of ${name} at ${timestamp} arrived although the checkpoint had already reached ${this.#checkpoint}`,
        )
      else if (timestamp < previousTs)
        this.violations.push(`a change of ${name} at ${timestamp} arrived after one at ${previousTs}`)
      previousTs = timestamp
      this.history.set(name, [...(this.history.get(name) ?? []), describeChange(timestamp, value)])
      if (value === undefined) this.values.delete(name)
      else this.values.set(name, decodeUtf8(value))
    }
    if (checkpoint < previousTs)
      this.violations.push(`the checkpoint ${checkpoint} is below ${previousTs}, an earlier change or checkpoint`)
    this.#checkpoint = checkpoint
  }

  /** Closes the stream. The next call to `next` resumes from the checkpoint, as a restarted application would. */
  async disconnect(): Promise<void> {
    const batches = this.#batches
    this.#batches = undefined
    await batches?.return?.()
  }

  /**
   * Compares the changes delivered for a key with its MVCC versions. Comparing snapshots would miss a lost change that
   * was later overwritten.
   */
  checkHistory(key: string, versions: readonly KeyVersion[]): void {
    const delivered = this.history.get(key) ?? []
    const committed = versions
      .filter(({ kind, commitTs }) => (kind === 'put' || kind === 'delete') && commitTs <= this.#checkpoint)
      .map(({ commitTs, value }) => describeChange(commitTs, value))
    for (const change of committed) {
      const count = delivered.filter((each) => each === change).length
      if (count !== 1)
        this.violations.push(`the feed delivered a commit of ${key} ${count} times: ${change.slice(0, 40)}`)
    }
    for (const change of delivered) {
      if (!committed.includes(change))
        this.violations.push(`the feed delivered a change of ${key} that is not stored: ${change.slice(0, 40)}`)
    }
  }

  /** Describes the keys whose replayed value differs from the stored one. */
  differences(stored: ReadonlyMap<string, string>): string[] {
    const keys = new Set([...stored.keys(), ...this.values.keys()])
    return [...keys]
      .filter((key) => stored.get(key) !== this.values.get(key))
      .map((key) => {
        const [replayed, storedValue] = [this.values.get(key), stored.get(key)].map(
          (value) => value?.slice(0, 20) ?? 'nothing',
        )
        return `at ${this.#checkpoint} replaying the changes of ${key} gives ${replayed}, but the store has ${storedValue}`
      })
  }
}

function describeChange(timestamp: Timestamp, value: Uint8Array | undefined): string {
  return `${timestamp} ${value === undefined ? 'delete' : decodeUtf8(value)}`
}
