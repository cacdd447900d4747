import { open, ReadOnlyError } from '@stratakv/kv'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { collect, openDatabase } from './open-database.ts'
import { holdTimers } from './support/timers.ts'

it('copies a list with its expiry times, and gives each key a later version', async () => {
  const { db, advance, storedKeyCount } = await openDatabase()
  const [source, target] = [db.subspace(['source']), db.subspace(['target'])]
  await source.set(['session'], 'expires', { ttlMs: 3_600_000 })
  await source.set(['user', 1], { name: 'Ada' })
  const version = await target.set(['user', 1], 'replaced')
  expect(await target.import(source.list())).toBe(2)
  const copied = await collect(target.list())
  const withoutVersion = ({ version: _, ...entry }: { version: string }) => entry
  expect(copied.map(withoutVersion)).toEqual((await collect(source.list())).map(withoutVersion))
  expect(copied[1]!.version > version).toBe(true)
  // Each session has an entry in the expiry index.
  expect(await storedKeyCount()).toBe(6)
  await advance(3_600_000)
  expect(await target.get(['session'])).toBeUndefined()
})

it('validates keys, values and options, and needs a writable database', async () => {
  const { db, node } = await openDatabase()
  const numbers = db.subspace(['numbers'], { schema: z.number() })
  await expect(numbers.import([{ key: [1], value: 'one' as never }])).rejects.toThrow('schema')
  await expect(numbers.import([{ key: [0.5], value: 1 }])).rejects.toThrow('entries[0].key[0]')
  await expect(numbers.import([{ key: [1], value: 1, ttlMs: 5 } as never])).rejects.toThrow('ttlMs')
  await expect(numbers.import([], { commit() {} } as never)).rejects.toThrow('commit')
  await using readOnly = await open(node, { readOnly: true })
  await expect(readOnly.import([])).rejects.toThrow(ReadOnlyError)
  expect(await db.count()).toBe(0)
})

it('ends at an abort or a close while the input is idle, and closes the input when it continues', async () => {
  const { db } = await openDatabase()
  const continuations: (() => void)[] = []
  let closedCount = 0
  async function* idle() {
    try {
      for (;;) {
        yield { key: [1], value: 1 }
        await new Promise<void>((resolve) => continuations.push(resolve))
      }
    } finally {
      closedCount++
    }
  }
  const stop = new AbortController()
  const [aborted, closed] = [db.import(idle(), { signal: stop.signal }), db.import(idle())].map((done) =>
    done.catch((error) => error.name),
  )
  await expect.poll(() => continuations.length).toBe(2)
  stop.abort()
  expect(await aborted).toBe('CallAbortedError')
  const endGracePeriod = holdTimers(5000)
  const closing = db.close()
  endGracePeriod()
  expect(await Promise.race([closed, new Promise(setImmediate)])).toBe('ClosedError')
  await closing
  for (const resume of continuations) resume()
  await expect.poll(() => closedCount).toBe(2)
})

it('ends with the grace period of close although it makes progress, and writes nothing afterwards', async () => {
  const { db, storedKeyCount } = await openDatabase()
  function* endless() {
    for (let index = 0; ; index++) yield { key: [index], value: index }
  }
  const endGracePeriod = holdTimers(5000)
  let reportedCount = 0
  const onProgress = ({ count }: { count: number }) => {
    reportedCount = count
    if (count > 100) endGracePeriod()
  }
  const imported = db.import(endless(), { sortBufferBytes: 1000, onProgress }).catch((error) => error.name)

  await db.close()
  expect(await imported).toBe('ClosedError')
  expect(await storedKeyCount()).toBe(reportedCount)
})

it('lets the event loop run while it reads an input that never waits', async () => {
  const { db } = await openDatabase()
  let hasRun = false
  setImmediate(() => (hasRun = true))
  function* entries() {
    for (let count = 0; count < 10_000 && !hasRun; count++) yield { key: [0], value: 0 }
  }
  expect(await db.import(entries())).toBeLessThan(10_000)
})

it('names the entry whose value cannot be stored', async () => {
  const { db } = await openDatabase()
  const entries = [1, { at: new Date() }].map((value) => ({ key: [1], value }))
  await expect(db.import(entries)).rejects.toHaveProperty('argument', 'entries[1].value.at')
})
