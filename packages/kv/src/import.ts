import { CallAbortedError, type ImportOptions, type KeyValue } from '@stratakv/client'
import { iterableCheck } from '@stratakv/client/internal'
import { yieldToEventLoop } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { Attempt } from './attempt.ts'
import { clock } from './clock.ts'
import type { Connection } from './connection.ts'
import type { Key } from './key.ts'
import type { Entry, Layout } from './layout.ts'
import { callShape } from './reader.ts'
import { encodeRecord, expiryOf, payloadOf } from './record.ts'

type Entries<Value, K extends Key> =
  Iterable<Omit<Entry<Value, K>, 'version'>> | AsyncIterable<Omit<Entry<Value, K>, 'version'>>

const entriesPerYield = 1024

const importOptionsCheck = is.options<Omit<ImportOptions, 'commit'>>({
  ...callShape,
  sortBufferBytes: is.integer(1),
  concurrency: is.integer(1),
  onProgress: is.function,
})
const importEntryCheck = is.object<Entry>({
  key: is.array,
  value: () => undefined,
  version: is.optional(is.string),
  expiresAtMs: is.optional(is.unsigned),
})

/** Implements `Subspace.import`. The client sorts the entries, and each of its batches is an ordinary write. */
export async function importEntries<Value, K extends Key>(
  connection: Connection,
  layout: Layout<Value, K>,
  entries: Entries<Value, K>,
  options: Omit<ImportOptions, 'commit'> | undefined,
): Promise<number> {
  checkArgument('entries', entries, iterableCheck)
  checkArgument('options', options, importOptionsCheck)
  connection.checkWritable()

  const closing = new AbortController()
  const signal = options?.signal ? AbortSignal.any([options.signal, closing.signal]) : closing.signal
  // `close` lets the few commits in flight finish, as it does other writes, so that their outcome is known.
  const writeOptions = { signal: options?.signal }
  const commit = (pairs: readonly KeyValue[]) => {
    closing.signal.throwIfAborted()
    const keys = pairs.map(({ key }) => key)
    return connection.write(keys, writeOptions, (transact) => transact((attempt) => setAll(attempt, pairs)))
  }

  connection.calls.enter()
  const cancelGracePeriod = connection.calls.afterGracePeriod((error) => closing.abort(error))
  try {
    return await connection.backend.import(encodeAll(layout, entries), { ...options, signal, commit })
  } catch (error) {
    if (error instanceof CallAbortedError) closing.signal.throwIfAborted()
    throw error
  } finally {
    cancelGracePeriod()
    connection.calls.leave()
  }
}

/** An array is copied at the call, like any argument. Another input may not fit in memory, and is read as the import proceeds. */
function encodeAll<Value, K extends Key>(layout: Layout<Value, K>, entries: Entries<Value, K>) {
  let index = 0
  const encode = (entry: Omit<Entry<Value, K>, 'version'>): KeyValue => {
    const name = `entries[${index++}]`
    checkArgument(name, entry, importEntryCheck)
    const key = layout.encodeKey(`${name}.key`, entry.key)
    const payload = layout.encodeValue(entry.value, `${name}.value`)
    return { key, value: encodeRecord({ payload, version: 0n, expiresAtMs: entry.expiresAtMs }) }
  }
  async function* encodeLazily() {
    for await (const entry of entries) {
      yield encode(entry)
      // An input that never waits would keep the grace period of `close` from ending.
      if (index % entriesPerYield === 0) await yieldToEventLoop(clock)
    }
  }
  return Array.isArray(entries) ? Array.from(entries, encode) : encodeLazily()
}

function setAll(attempt: Attempt, pairs: readonly KeyValue[]): void {
  for (const { key, value } of pairs) {
    const expiresAtMs = expiryOf(value)
    const ttlMs = expiresAtMs === undefined ? undefined : expiresAtMs - attempt.nowMs
    attempt.set(Buffer.from(key.buffer, key.byteOffset, key.length), payloadOf(value), ttlMs)
  }
}
