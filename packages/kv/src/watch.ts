import type { ChangeRetention, ChangeBatch as ClientBatch, Change as ClientChange } from '@stratakv/client'
import { InvalidArgumentError, type Timestamp } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { clock } from './clock.ts'
import type { Connection } from './connection.ts'
import type { Key } from './key.ts'
import type { Entry, Layout } from './layout.ts'
import { type CallOptions, callShape, toEntry } from './reader.ts'
import { Subscription } from './subscription.ts'

/**
 * A write of one key. `value` is `undefined` if the key was deleted, or has been removed after its expiry. Deleting a
 * missing key may produce a change too.
 */
export interface Change<Value = unknown, K extends Key = Key> extends Omit<Entry<Value | undefined, K>, 'version'> {
  /** The version of the new value. Absent for a delete. */
  readonly version?: string
  /** The commit timestamp, which all changes of a transaction share. To resume, use a batch's checkpoint instead. */
  readonly timestamp: Timestamp
}

/** Consecutive changes. A transaction is never split across batches. */
export interface ChangeBatch<Value = unknown, K extends Key = Key> {
  /** Empty if only the checkpoint has advanced, which happens about once a second. */
  readonly changes: Change<Value, K>[]
  /** Pass it as `from` to resume after this batch. */
  readonly checkpoint: Timestamp
}

/** Where a watch starts, and how long its history is kept. */
export interface WatchOptions extends CallOptions {
  /** Delivers the changes after this checkpoint or snapshot timestamp. Default: those after the call of `watch`. */
  readonly from?: Timestamp | undefined
  /** Keeps changes for a consumer that is offline for longer than the GC life time (10 minutes by default). */
  readonly retention?: ChangeRetention | undefined
}

/**
 * The changes of a prefix, in commit order and without gaps or duplicates. Each iteration starts at the same point. It
 * ends when the loop is left or the database is closed, and keeps the process alive until then.
 *
 * The watches of a database share their change feeds, except those with `retention`. One whose consumer is slow buffers up to
 * 4 MiB, and reads the rest from the stores again.
 *
 * It may throw ChangesExpiredError if GC has removed changes that it has not delivered, ChangesUnavailableError if another
 * cluster has taken over the address, CallAbortedError, DecodeError, SchemaValidationError, or InvalidArgumentError if
 * `from` is in the future.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { open } from '@stratakv/kv'
 *
 * await using db = await open(':memory:')
 * const { timestamp } = await db.snapshot()
 * await db.set(['users', 42], 'Ada')
 *
 * for await (const change of db.watch(['users'], { from: timestamp })) {
 *   assert.deepEqual(change.key, ['users', 42])
 *   break // ends the watch
 * }
 * ```
 */
export interface Watch<Value = unknown, K extends Key = Key> extends AsyncIterable<Change<Value, K>> {
  /** Yields the same changes in batches, each with a checkpoint. */
  batches(): AsyncIterable<ChangeBatch<Value, K>>
}

export const watchOptionsCheck = is.options<WatchOptions>({ ...callShape, from: is.uint64, retention: is.record })

export function watch<Value, K extends Key>(
  connection: Connection,
  layout: Layout<Value, K>,
  prefix: Key | undefined,
  { from, signal, retention }: WatchOptions = {},
): Watch<Value, K> {
  const range = layout.range(prefix)
  const ownFeedOptions = retention && ({ ...range, signal, retention: { ...retention }, kind: 'txn' } as const)
  // This call only validates the options: a feed is opened by its iteration.
  if (ownFeedOptions !== undefined) connection.backend.changes(ownFeedOptions)

  const start = connection.snapshot(signal)
  const subscribe = async (wantsCheckpoints: boolean): Promise<AsyncIterator<ClientBatch>> => {
    const { timestamp } = await start
    if (from !== undefined && from > timestamp)
      throw new InvalidArgumentError('options.from', `is in the future: it is after PD's timestamp ${timestamp}`)
    if (ownFeedOptions === undefined)
      return new Subscription(connection.feeds, { range, from: from ?? timestamp, wantsCheckpoints, signal })
    const changes = connection.backend.changes({ ...ownFeedOptions, from: from ?? timestamp })
    return changes.batches()[Symbol.asyncIterator]()
  }

  const toChange = ({ key, value, timestamp }: ClientChange): Change<Value, K> =>
    value === undefined
      ? { key: layout.decodeKey(key), value, timestamp }
      : { ...toEntry(layout, key, layout.onlyReadsBytes ? value : new Uint8Array(value)), timestamp }
  function* toChanges({ changes }: ClientBatch) {
    for (const change of changes) yield toChange(change)
  }
  const toBatches = ({ changes, checkpoint }: ClientBatch) => [{ changes: changes.map(toChange), checkpoint }]

  return {
    [Symbol.asyncIterator]: () => iterate(connection, () => subscribe(false), toChanges),
    batches: () => ({ [Symbol.asyncIterator]: () => iterate(connection, () => subscribe(true), toBatches) }),
  }
}

/** Unlike that of a generator, this iterator's `return` does not wait for a pending `next`, which might never settle. */
function iterate<T>(
  connection: Connection,
  subscribe: () => Promise<AsyncIterator<ClientBatch>>,
  toItems: (batch: ClientBatch) => Iterable<T>,
): AsyncIterableIterator<T> {
  let source: AsyncIterator<ClientBatch> | undefined
  let isEnded = false
  const generator = run()

  async function* run(): AsyncGenerator<T, void, undefined> {
    let release: (() => void) | undefined = clock.keepAlive()
    try {
      const iterator = await subscribe()
      source = iterator
      if (isEnded || connection.isClosed) return void (await iterator.return?.())
      connection.closeListeners.add(end)
      for await (const batch of { [Symbol.asyncIterator]: () => iterator }) {
        // Only a caller that waits for a change keeps the process alive. An abandoned iterator does not.
        release()
        release = undefined
        for (const item of toItems(batch)) yield item
        release = clock.keepAlive()
      }
    } catch (error) {
      if (!isEnded && !connection.isClosed) throw error
    } finally {
      release?.()
      connection.closeListeners.delete(end)
    }
  }

  async function end(): Promise<IteratorResult<T>> {
    isEnded = true
    await source?.return?.()
    return generator.return()
  }

  return {
    next: () => generator.next(),
    return: end,
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
