// @module-tag slow
import { type Job, Queue } from '@stratakv/kv/queue'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { collect, openDatabase } from './open-database.ts'

async function openQueue() {
  const opened = await openDatabase()
  const queue = new Queue(opened.db.subspace(['jobs'], { schema: z.string() }))
  const errors: unknown[] = []
  const jobs: Job<string>[] = []
  const listen = (handler: (job: Job<string>) => unknown, options: object = {}) => {
    const consumer = queue.listen((job) => jobs.push(job) && handler(job), {
      onError: (error) => errors.push(error),
      ...options,
    })
    onTestFinished(() => consumer.close())
    return consumer
  }
  const drained = () => expect.poll(() => queue.count(), { interval: 10 }).toBe(0)
  return { ...opened, queue, errors, jobs, listen, drained, payloads: () => jobs.map(({ payload }) => payload) }
}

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
    const remainingMs = () =>
      db.transaction(async (tx) => ((await collect(tx.keys(['jobs', 'schedule'])))[0]![2] as number) - tx.startedAtMs)
    await expect.poll(remainingMs).toBeGreaterThan(delayMs - 50_000)
    expect(await remainingMs()).toBeLessThanOrEqual(delayMs)
    await advance(delayMs)
  }
  await drained()
  await consumer.close()
  expect([jobs.map(({ attempt }) => attempt), errors.length]).toEqual([[1, 2, 3], 3])
  expect(await collect(queue.deadLetters())).toEqual([{ id, payload: 'bad', attempts: 3, error: 'no luck' }])
  expect([await queue.retry(id), await queue.retry(id)]).toEqual([true, false])
  listen(() => Promise.reject('again'), { maxAttempts: 1 })
  await drained()
  expect([jobs.at(-1)!.attempt, await queue.discard(id), await storedKeyCount()]).toEqual([1, true, 0])
})

it('gives a job to another consumer after its timeout, and ignores the late outcome', async () => {
  const { queue, listen, drained, jobs, storedKeyCount, advance } = await openQueue()
  await queue.enqueue('a')
  let fail = () => {}
  const slow = listen(() => new Promise((_, reject) => (fail = reject)), { visibilityTimeoutMs: 3_600_000 })
  await expect.poll(() => jobs.length).toBe(1)
  await advance(3_600_000)
  listen(() => {})
  await drained()
  fail()
  await slow.close()
  expect([jobs.map(({ attempt }) => attempt), await storedKeyCount()]).toEqual([[1, 2], 0])
})

it('goes on when a handler never settles, or throws something that has no message', async () => {
  const { queue, listen, drained, jobs, errors } = await openQueue()
  await queue.enqueue('hangs')
  const consumer = listen(() => new Promise(() => {}), { visibilityTimeoutMs: 20, maxAttempts: 2 })
  await drained()
  await consumer.close()
  expect(errors).toMatchObject([{ name: 'TimeoutError' }, { name: 'TimeoutError' }])
  expect(jobs.map(({ signal }) => signal.aborted)).toEqual([true, true])
  await queue.enqueue('throws')
  listen(() => Promise.reject(Object.create(null)), { maxAttempts: 1 })
  await drained()
  expect(await collect(queue.deadLetters())).toMatchObject([
    { attempts: 2, error: expect.stringContaining('visibility timeout') },
    { attempts: 1, error: '[object Object]' },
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
