// @module-tag slow
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Backend, open } from '@stratakv/kv'
import { type Job, LeaseLostError, Queue } from '@stratakv/kv/queue'
import { expect, it } from 'vitest'
import { collect, openDatabase } from './open-database.ts'
import { openQueue } from './support/open-queue.ts'

it('delivers the jobs of committed transactions in order, and leaves nothing behind', async () => {
  const { db, queue, listen, drained, payloads, storedKeyCount } = await openQueue()
  await queue.enqueue('a')
  listen(() => {})
  const aborted = db.transaction((tx) => {
    queue.enqueueIn(tx, 'never')
    throw new Error('abort')
  })
  await expect(aborted).rejects.toThrow('abort')
  await db.transaction((tx) => ['b', 'c'].map((payload) => queue.enqueueIn(tx, payload)))
  await expect(queue.enqueue(1 as never)).rejects.toThrow('schema')
  await drained()
  expect([payloads(), await storedKeyCount()]).toEqual([['a', 'b', 'c'], 0])
})

it('finds a job that commits after later ones have been handled', async () => {
  const { db, queue, listen, drained, payloads, advance } = await openQueue()
  listen(() => {})
  await db.transaction(async (tx) => {
    queue.enqueueIn(tx, 'slow')
    await advance(100)
    await queue.enqueue('fast')
    await drained()
  })
  await drained()
  expect(payloads()).toEqual(['fast', 'slow'])
})

it('holds a job back until its delay has passed', async () => {
  const { queue, listen, payloads, advance } = await openQueue()
  await queue.enqueue('later', { delayMs: 3_600_000 })
  await queue.enqueue('now')
  listen(() => {})
  await expect.poll(() => queue.count()).toBe(1)
  expect(payloads()).toEqual(['now'])
  await advance(3_600_000)
  await expect.poll(payloads).toEqual(['now', 'later'])
})

it('retries with backoff, and keeps a job that always fails as a dead letter', async () => {
  const { db, queue, listen, drained, jobs, errors, advance, storedKeyCount } = await openQueue()
  const id = await queue.enqueue('bad')
  const consumer = listen(() => Promise.reject(new Error('no luck')), { maxAttempts: 3, backoffMs: 100_000 })
  for (const delayMs of [100_000, 200_000]) {
    const remainingMs = async () =>
      (await collect(queue.list()))[0]!.dueAtMs - (await db.transaction((tx) => tx.startedAtMs))
    await expect.poll(remainingMs).toBeGreaterThan(delayMs - 50_000)
    expect(await remainingMs()).toBeLessThanOrEqual(delayMs)
    await advance(delayMs)
  }
  await drained()
  await consumer.close()
  expect([jobs.map(({ attempt }) => attempt), errors.length]).toEqual([[1, 2, 3], 3])
  expect(await collect(queue.deadLetters())).toEqual([
    { id, payload: 'bad', attempts: 3, interruptions: 0, error: expect.stringMatching(/^Error: no luck\n +at /) },
  ])
  expect([await queue.retry(id), await queue.retry(id)]).toEqual([true, false])
  listen(() => Promise.reject('again'), { maxAttempts: 1 })
  await drained()
  expect([jobs.at(-1)!.attempt, await queue.discard(id), await storedKeyCount()]).toEqual([1, true, 0])
})

it('renews the lease of a slow job, and aborts its signal once another consumer has taken it', async () => {
  const { db, queue, listen, drained, jobs, errors, storedKeyCount, advance } = await openQueue()
  await queue.enqueue('a')
  // Either consumer may get the second delivery.
  const slow = listen(({ signal }) => jobs.length === 1 && once(signal, 'abort'), { visibilityTimeoutMs: 4000 })
  await expect.poll(() => jobs.length).toBe(1)
  const leaseEnd = async () => (await collect(queue.list()))[0]!.dueAtMs
  const firstEnd = await leaseEnd()
  await expect.poll(() => db.transaction((tx) => tx.startedAtMs)).toBeGreaterThan(firstEnd)
  expect([jobs.length, jobs[0]!.signal.aborted, (await leaseEnd()) > firstEnd]).toEqual([1, false, true])
  listen(() => {})
  await expect.poll(() => advance(60_000).then(() => errors.length)).toBe(1)
  await drained()
  await slow.close()
  expect([jobs.map(({ attempt }) => attempt), await storedKeyCount()]).toEqual([[1, 1], 0])
  expect(errors).toEqual([jobs[0]!.signal.reason])
  expect(errors[0]).toBeInstanceOf(LeaseLostError)
})

it('keeps a job whose handler blocks the event loop for longer than its lease', async () => {
  const { queue, listen, drained, jobs, errors } = await openQueue()
  await queue.enqueue('a')
  const handle = async () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4000)
    await sleep(100)
  }
  listen(handle, { visibilityTimeoutMs: 3000, concurrency: 2 })
  await drained()
  expect([jobs.length, errors]).toEqual([1, []])
})

it('deduplicates by ID until the job starts, and lists and cancels jobs', async () => {
  const { db, queue, listen, jobs, drained, storedKeyCount } = await openQueue()
  const results = await Promise.all(['1', '2', '3'].map((payload) => queue.enqueue(payload, { id: 'z' })))
  expect(results.filter(Boolean)).toEqual(['z'])
  await db.transaction((tx) => {
    for (const payload of ['y', 'again']) queue.enqueueIn(tx, payload, { id: 'y' })
    queue.enqueueIn(tx, 'x', { id: 'x' })
    queue.enqueueIn(tx, 'again', { id: 'z' })
  })
  const later = await queue.enqueue('later', { delayMs: 3_600_000 })
  await expect(queue.enqueue(1 as never, { id: 'z' })).rejects.toThrow('schema')
  await expect(queue.enqueue('a', { id: '' })).rejects.toMatchObject({ argument: 'options.id' })
  let finish = () => {}
  listen(({ id }) => id === 'z' && new Promise<void>((resolve) => (finish = resolve)))
  await expect.poll(() => jobs.length).toBe(1)
  expect(await collect(queue.list())).toMatchObject([
    { id: 'y', payload: 'y', state: 'waiting', attempts: 0 },
    { id: 'x', state: 'waiting' },
    { id: 'z', payload: `${results.indexOf('z') + 1}`, state: 'running' },
    { id: later, state: 'delayed' },
  ])
  expect(await Promise.all(['z', 'x', later, 'unknown'].map((id) => queue.cancel(id)))).toEqual([
    false,
    true,
    true,
    false,
  ])
  finish()
  await drained()
  expect(await queue.enqueue('again', { id: 'z', delayMs: 3_600_000 })).toBe('z')
  expect([await queue.cancel('z'), jobs.map(({ id }) => id), await storedKeyCount()]).toEqual([true, ['z', 'y'], 0])
})

it('runs the calls for one ID in call order', async () => {
  const { queue } = await openQueue()
  const add = (payload: string) => queue.enqueue(payload, { id: 'a' })
  const results = await Promise.all([add('1'), queue.cancel('a'), add('2'), add('3')])
  expect([results, await collect(queue.list())]).toMatchObject([['a', true, 'a', undefined], [{ payload: '2' }]])
  await expect(queue.cancel('\ud800')).rejects.toMatchObject({ argument: 'id' })
  await expect(queue.enqueue(undefined as never)).rejects.toMatchObject({ argument: 'payload' })
})

it('completes a job while a transaction that holds locks adds its duplicate', async () => {
  const { db, queue, listen, drained, payloads } = await openQueue()
  await queue.enqueue('first', { id: 'a' })
  let attemptCount = 0
  await db.transaction(async (tx) => {
    queue.enqueueIn(tx, 'second', { id: 'a' })
    tx.set(['hot'], 0)
    if (++attemptCount <= 2) return void (await db.set(['hot'], attemptCount))
    listen(() => {})
    await drained()
  })
  expect(attemptCount).toBe(3)
  await expect.poll(payloads).toEqual(['first', 'second'])
})

it('survives an onError that rejects', async () => {
  const { queue, listen, drained } = await openQueue()
  await queue.enqueue('a')
  const warned = once(process, 'warning')
  const onError = () => Promise.reject(new Error('cannot report'))
  listen(() => Promise.reject(new Error('faulty')), { maxAttempts: 1, onError })
  await drained()
  expect((await warned)[0].message).toContain('cannot report')
})

it('stops waiting in close for a database that does not respond', async () => {
  const { node } = await openDatabase()
  let resume = () => {}
  let outage: Promise<void> | undefined
  await using db = await open({
    txn: (work, options) => Promise.resolve(outage).then(() => node.txn(work, options)),
    snapshot: (options) => node.snapshot(options),
    changes: (options) => node.changes(options),
    import: (pairs, options) => node.import(pairs, options),
  } satisfies Backend)
  const queue = new Queue(db)
  await queue.enqueue('a')
  const consumer = queue.listen(({ signal }) => {
    outage = new Promise((resolve) => (resume = resolve))
    return once(signal, 'abort')
  })
  await expect.poll(() => outage !== undefined).toBe(true)
  await consumer.close({ timeoutMs: 0 })
  resume()
  await expect.poll(() => collect(queue.list())).toMatchObject([{ state: 'waiting', attempts: 0 }])
})

it('cancels a job by its generated ID only while it waits', async () => {
  const { queue, listen, jobs, storedKeyCount } = await openQueue()
  const [running, waiting] = [await queue.enqueue('running'), await queue.enqueue('waiting')]
  const consumer = listen(({ signal }) => once(signal, 'abort'))
  await expect.poll(() => jobs.length).toBe(1)
  expect([await queue.cancel(running), await queue.cancel(waiting), await queue.cancel(waiting)]).toEqual([
    false,
    true,
    false,
  ])
  // As a chosen ID, it no longer implies the job's place in the schedule.
  await queue.enqueue('again', { id: waiting })
  await consumer.close({ timeoutMs: 0 })
  expect([await queue.cancel(running), await queue.cancel(waiting), await storedKeyCount()]).toEqual([true, true, 0])
})

it.each(['consumer', 'database'])(
  'hands jobs back in order and without an attempt when the %s closes',
  async (what) => {
    const { db, node, queue, listen, jobs, errors } = await openQueue()
    await db.transaction((tx) =>
      ['ends', 'returns', 'throws', 'ignores'].map((payload) => queue.enqueueIn(tx, payload)),
    )
    let finish = () => {}
    const handle = async ({ payload, signal }: Job<string>) => {
      if (payload === 'ends') return new Promise<void>((resolve) => (finish = resolve))
      await (payload === 'ignores' ? new Promise(() => {}) : once(signal, 'abort'))
      if (payload === 'throws') throw signal.reason
    }
    const consumer = listen(handle, { concurrency: 4, maxAttempts: 1, visibilityTimeoutMs: 3_600_000 })
    await expect.poll(() => jobs.length).toBe(4)
    finish()
    await new Promise(setImmediate)
    await (what === 'database' ? db.close() : Promise.all([consumer.close(), consumer.close({ timeoutMs: 1 })]))
    await using reopened = await open(node)
    const left = await collect(new Queue(reopened.subspace(['jobs'])).list())
    expect(left).toMatchObject(
      ['returns', 'throws', 'ignores'].map((payload) => ({ payload, state: 'waiting', attempts: 0 })),
    )
    expect([jobs.map(({ signal }) => signal.reason?.name), errors]).toEqual([
      [undefined, ...Array(3).fill('ClosedError')],
      [],
    ])
  },
)

it('goes on when a handler never settles, or throws something that has no message', async () => {
  const { queue, listen, drained, jobs, errors } = await openQueue()
  await queue.enqueue('hangs')
  const consumer = listen(() => new Promise(() => {}), { timeoutMs: 20, maxAttempts: 2, backoffMs: 0 })
  await drained()
  await consumer.close()
  expect(errors).toMatchObject([{ name: 'TimeoutError' }, { name: 'TimeoutError' }])
  expect(jobs.map(({ signal }) => signal.aborted)).toEqual([true, true])
  await queue.enqueue('throws')
  listen(() => Promise.reject(Object.create(null)), { maxAttempts: 1 })
  await drained()
  expect(await collect(queue.deadLetters())).toMatchObject([
    { attempts: 2, error: expect.stringContaining('within 20 ms') },
    { attempts: 1, error: '[Object: null prototype] {}' },
  ])
})

it('does not let a payload that cannot be read block the others', async () => {
  const { db, queue, listen, drained, payloads } = await openQueue()
  await new Queue(db.subspace(['jobs'])).enqueue(1)
  await queue.enqueue('good')
  listen(() => {}, { maxAttempts: 1 })
  await drained()
  expect([payloads(), await collect(queue.deadLetters())]).toMatchObject([['good'], [{ payload: undefined }]])
})

it('shares jobs between consumers, within their concurrency', async () => {
  const { db, queue, listen, drained, payloads, errors } = await openQueue()
  const all = Array.from({ length: 200 }, (_, index) => `${index}`)
  for (const _ of [1, 2, 3]) {
    let runningCount = 0
    const handle = async () => {
      expect(++runningCount).toBeLessThanOrEqual(4)
      await new Promise(setImmediate)
      runningCount--
    }
    listen(handle, { concurrency: 4, visibilityTimeoutMs: 3_600_000 })
  }
  await db.transaction((tx) => all.map((payload) => queue.enqueueIn(tx, payload)))
  await drained()
  expect([payloads().sort(), errors]).toEqual([all.sort(), []])
})

it('waits in close for the running job, and ends with the database', async () => {
  const { db, queue, listen, jobs, errors } = await openQueue()
  await queue.enqueue('a')
  let finish = () => {}
  const consumer = listen(() => new Promise<void>((resolve) => (finish = resolve)))
  await expect.poll(() => jobs.length).toBe(1)
  const closed = consumer.close()
  await queue.enqueue('b')
  finish()
  await closed
  expect([jobs.length, await queue.count()]).toEqual([1, 1])
  const last = listen(() => new Promise(() => {}), { visibilityTimeoutMs: 3_600_000 })
  await expect.poll(() => jobs.length).toBe(2)
  await db.close()
  await last.close()
  expect([jobs[1]!.signal.reason.name, errors]).toEqual(['ClosedError', []])
})
