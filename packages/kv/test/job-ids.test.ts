import { EventEmitter, once } from 'node:events'
import { open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { expect, it } from 'vitest'
import { blockedAtMs } from '../src/queue-tables.ts'
import { collect } from './open-database.ts'
import { openQueue } from './support/open-queue.ts'

const id = 'document'

it('keeps the job of a transaction during which the earlier job with its ID has completed', async () => {
  const { db, queue, listen, drained, payloads, storedKeyCount } = await openQueue()
  await queue.enqueue('first', { id })
  await db.transaction(async (tx) => {
    queue.enqueueIn(tx, 'second', { id })
    listen(() => {})
    await drained()
  })

  await drained()
  expect(payloads()).toEqual(['first', 'second'])
  expect(await storedKeyCount()).toBe(0)
})

it.each([
  ['completes', 0, ['first', 'second']],
  ['is retried', 1, ['first', 'first', 'second']],
  ['dies', 2, ['first', 'first', 'second']],
])('starts a job after the running one with its ID, which %s', async (_, failureCount, expected) => {
  const { db, queue, listen, drained, payloads } = await openQueue()
  const events = new EventEmitter()
  const released = once(events, 'release')
  await queue.enqueue('first', { id })
  listen(
    async ({ payload, attempt }) => {
      await released
      if (payload === 'first' && attempt <= failureCount) throw new Error('faulty')
    },
    { concurrency: 4, maxAttempts: 2, backoffMs: 0 },
  )
  await expect.poll(payloads).toEqual(['first'])

  expect(await queue.enqueue('second', { id })).toBe(id)
  await expect.poll(() => db.count(['jobs', 'schedule', blockedAtMs])).toBe(1)
  expect(await queue.enqueue('duplicate', { id })).toBeUndefined()
  await db.transaction((tx) => queue.enqueueIn(tx, 'duplicate', { id }))
  expect(await collect(queue.list())).toMatchObject([{ state: 'running' }, { payload: 'second', state: 'waiting' }])
  expect(await queue.count()).toBe(2)

  events.emit('release')
  await drained()
  expect(payloads()).toEqual(expected)
})

it('keeps each dead letter of an ID, and retries them one at a time', async () => {
  const { queue, listen, drained, storedKeyCount } = await openQueue()
  const consumer = listen(() => Promise.reject(new Error('faulty')), { maxAttempts: 1 })
  for (const payload of ['first', 'second']) await queue.enqueue(payload, { id }).then(drained)
  await consumer.close()
  expect(await collect(queue.deadLetters())).toMatchObject([{ payload: 'first' }, { payload: 'second' }])

  expect(await queue.retry(id)).toBe(true)
  expect(await queue.retry(id)).toBe(false)
  expect(await collect(queue.list())).toMatchObject([{ id, payload: 'first' }])
  await Promise.all([queue.cancel(id), queue.discard(id)])
  expect(await storedKeyCount()).toBe(0)
})

it('frees an ID when a job that waits for its retry is cancelled', async () => {
  const { queue, listen, storedKeyCount } = await openQueue()
  await queue.enqueue('fails', { id })
  listen(() => Promise.reject(new Error('faulty')), { backoffMs: 3_600_000 })
  await expect.poll(() => collect(queue.list())).toMatchObject([{ attempts: 1 }])
  await queue.enqueue('next', { id })

  expect(await queue.cancel(id)).toBe(true)
  expect(await storedKeyCount()).toBe(0)
})

it('adds one job for the concurrent calls of two databases, and gives transactions no conflicts', async () => {
  const { db, node, queue } = await openQueue()
  await using other = await open(node)
  const queues = [queue, new Queue(other.subspace<string>(['jobs']))]
  const ids = await Promise.all(queues.map((each) => each.enqueue('job', { id })))
  expect(ids.toSorted()).toEqual([id, undefined])

  let attemptCount = 0
  const add = () => db.transaction(async (tx) => queue.enqueueIn(tx, `${attemptCount++}`, { id }))
  await Promise.all(Array.from({ length: 20 }, add))
  expect(attemptCount).toBe(20)
  expect(await queue.count()).toBe(1)
})

it.each(['consumer', 'cancel'])(
  'lets a %s delete more duplicates than fit in a transaction',
  { tags: 'long' },
  async (by) => {
    const { db, queue, listen, drained, payloads, storedKeyCount } = await openQueue()
    await db.transaction((tx) => Array.from({ length: 5000 }, (_, index) => queue.enqueueIn(tx, `${index}`, { id })))
    if (by === 'cancel') await queue.cancel(id)
    listen(() => {})

    await drained()
    expect(payloads()).toEqual(by === 'cancel' ? [] : ['0'])
    expect(await storedKeyCount()).toBe(0)
  },
)
