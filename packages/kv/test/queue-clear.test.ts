import { once } from 'node:events'
import { LeaseLostError } from '@stratakv/kv/queue'
import { expect, it } from 'vitest'
import { blockedAtMs } from '../src/queue-tables.ts'
import { collect } from './open-database.ts'
import { openQueue } from './support/open-queue.ts'

it('deletes jobs in every state, and aborts the running ones', async () => {
  const { db, queue, listen, jobs, storedKeyCount } = await openQueue()
  await queue.enqueue('dies')
  await queue.enqueue('runs', { id: 'a' })
  listen(({ payload, signal }) => (payload === 'dies' ? Promise.reject('faulty') : once(signal, 'abort')), {
    concurrency: 2,
    maxAttempts: 1,
    visibilityTimeoutMs: 4000,
  })
  await expect.poll(() => collect(queue.deadLetters())).toHaveLength(1)
  await queue.enqueue('blocked', { id: 'a' })
  await queue.enqueue('delayed', { delayMs: 3_600_000 })
  await expect.poll(() => db.count(['jobs', 'schedule', blockedAtMs])).toBe(1)

  await queue.clear()
  expect(await storedKeyCount()).toBe(0)
  await expect.poll(() => jobs[1]!.signal.reason).toBeInstanceOf(LeaseLostError)
  expect(await storedKeyCount()).toBe(0)
})

it('leaves no key behind while consumers claim, complete and retry jobs', async () => {
  const { db, queue, listen, jobs, storedKeyCount } = await openQueue()
  await db.transaction((tx) => {
    for (let index = 0; index < 1500; index++) queue.enqueueIn(tx, 'job', index % 2 ? { id: `${index % 601}` } : {})
  })
  const handle = () => (jobs.length % 4 === 0 ? undefined : Promise.reject('faulty'))
  for (const _ of [1, 2]) listen(handle, { concurrency: 16, backoffMs: 0, maxAttempts: 3 })
  await expect.poll(() => jobs.length, { interval: 1 }).toBeGreaterThan(0)

  await queue.clear()
  expect(await storedKeyCount()).toBe(0)
})

it.each([
  ['schedule'],
  ['payloads schedule'],
  ['payloads schedule waiting'],
  ['holders payloads schedule'],
  ['holders payloads waiting'],
])('frees the ID of jobs whose keys the application has deleted from: %s', async (tables) => {
  const { db, queue, listen, payloads } = await openQueue()
  const id = 'a'
  await queue.enqueue('runs', { id })
  listen(({ payload, signal }) => payload === 'runs' && once(signal, 'abort'), { concurrency: 2 })
  await expect.poll(payloads).toEqual(['runs'])
  await queue.enqueue('blocked', { id })
  await expect.poll(() => db.count(['jobs', 'schedule', blockedAtMs])).toBe(1)

  for (const table of tables.split(' ')) await db.clear(['jobs', table])
  expect(await queue.enqueue('new', { id })).toBe(id)
  await expect.poll(payloads).toEqual(['runs', 'new'])
})

it.each(['enqueue', 'enqueueIn'])(
  'does not drop a job of %s as the duplicate of one whose payload is gone',
  async (method) => {
    const { db, queue, listen, drained, payloads } = await openQueue()
    const options = { id: 'a' }
    await db.transaction((tx) => Array.from({ length: 300 }, () => queue.enqueueIn(tx, 'old', options)))
    await db.clear(['jobs', 'payloads'])

    if (method === 'enqueue') await queue.enqueue('new', options)
    else await db.transaction((tx) => queue.enqueueIn(tx, 'new', options))
    listen(() => {})
    await drained()
    expect(payloads()).toEqual(['new'])
  },
)

it('starts a blocked job after its predecessor, although the holder of their ID has been deleted', async () => {
  const { db, queue, listen, drained, payloads } = await openQueue()
  let finish = () => {}
  await queue.enqueue('runs', { id: 'a' })
  listen(({ payload }) => payload === 'runs' && new Promise<void>((resolve) => (finish = resolve)), { concurrency: 2 })
  await queue.enqueue('unrelated')
  await expect.poll(payloads).toEqual(['runs', 'unrelated'])
  await queue.enqueue('blocked', { id: 'a' })
  await expect.poll(() => db.count(['jobs', 'schedule', blockedAtMs])).toBe(1)

  await db.clear(['jobs', 'holders'])
  finish()
  await drained()
  expect(payloads()).toEqual(['runs', 'unrelated', 'blocked'])
})
