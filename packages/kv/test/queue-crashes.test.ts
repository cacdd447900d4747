import { once } from 'node:events'
import { type Job, Queue } from '@stratakv/kv/queue'
import { describe, expect, it } from 'vitest'
import { type LeaseOptions, Leases } from '../src/queue-leases.ts'
import { QueueTables } from '../src/queue-tables.ts'
import { collect } from './open-database.ts'
import { openQueue } from './support/open-queue.ts'

const hang = ({ signal }: Job) => once(signal, 'abort')
const leaseMs = 60_000

/** Adds `crash`, which claims the first due job as a consumer would, and then lets its lease end. */
async function openCrashingQueue(options: Partial<LeaseOptions> = {}) {
  const opened = await openQueue()
  const tables = new QueueTables(opened.db.subspace(['jobs']))
  const defaults = { visibilityTimeoutMs: leaseMs, maxAttempts: 1, maxInterruptions: 10, backoffMs: 1000 }
  const leases = new Leases(tables, { ...defaults, ...options })
  const ends = new Map<string, number>()
  leases.ends = ends

  const claim = (count = 1) =>
    tables.schedule.transaction(async (tx) => {
      const claimed = await leases.claim(tx, { count, start: [0, ''], lookAheadMs: 1 }, () => false)
      for (const { key } of claimed.leases) ends.set(key[1], tx.startedAtMs + leaseMs)
      return claimed.leases
    })
  const crash = (count = 1) => claim(count).then(() => opened.advance(leaseMs))
  return { ...opened, claim, crash }
}

describe('a job whose lease has ended', () => {
  it('waits in its old place, although no consumer runs', async () => {
    const { queue, claim, advance } = await openCrashingQueue()
    for (const payload of ['first', 'second']) await queue.enqueue(payload)
    const [first, second] = await collect(queue.list())
    await claim()
    expect(await collect(queue.list())).toMatchObject([second!, { payload: 'first', state: 'running' }])

    await advance(leaseMs)
    expect(await collect(queue.list())).toEqual([{ ...first, interruptions: 1 }, second])
    expect(await queue.count()).toBe(2)
  })

  it('runs before the backlog, and in the same attempt', async () => {
    const { queue, crash, listen, drained, jobs, payloads } = await openCrashingQueue()
    for (const payload of ['interrupted', 'second', 'third']) await queue.enqueue(payload)
    await crash()

    listen(() => {})
    await drained()
    expect(payloads()).toEqual(['interrupted', 'second', 'third'])
    expect(jobs[0]!.attempt).toBe(1)
  })

  it.each([undefined, 'chosen'])('can be cancelled, with the ID %s', async (chosenId) => {
    const { queue, claim, advance, storedKeyCount } = await openCrashingQueue()
    const id = (await queue.enqueue('job', { id: chosenId }))!
    await claim()
    expect(await queue.cancel(id)).toBe(false)

    await advance(leaseMs)
    expect(await queue.cancel(id)).toBe(true)
    expect(await storedKeyCount()).toBe(0)
  })

  it('returns after a random delay from the second time on, whose limit doubles', async () => {
    const [jobCount, backoffMs] = [64, 100_000]
    const { queue, claim, crash, advance } = await openCrashingQueue({ backoffMs })
    await Promise.all(Array.from({ length: jobCount }, () => queue.enqueue('job')))
    await crash(jobCount)

    for (const limitMs of [2 * backoffMs, 4 * backoffMs]) {
      await claim(jobCount)
      const leaseEndMs = (await collect(queue.list()))[0]!.dueAtMs
      await advance(leaseMs)

      const delaysMs = (await collect(queue.list())).map(({ dueAtMs }) => dueAtMs - leaseEndMs)
      expect(Math.min(...delaysMs)).toBeGreaterThanOrEqual(0)
      expect(Math.min(...delaysMs)).toBeLessThan(limitMs / 2)
      expect(Math.max(...delaysMs)).toBeGreaterThan(limitMs / 2)
      expect(Math.max(...delaysMs)).toBeLessThan(limitMs)
      await advance(limitMs)
    }
  })

  it('becomes a dead letter only at the limit for interruptions, and can be retried', async () => {
    const { queue, claim, crash, advance } = await openCrashingQueue({ maxAttempts: 1, maxInterruptions: 3 })
    await queue.enqueue('job', { id: 'a' })
    await crash()
    await crash()
    await advance(leaseMs)
    await crash()
    expect(await collect(queue.deadLetters())).toEqual([])

    expect(await claim()).toEqual([])
    const error = expect.stringContaining('interrupted 3 times')
    expect(await collect(queue.deadLetters())).toEqual([
      { id: 'a', payload: 'job', attempts: 0, interruptions: 3, error },
    ])

    expect(await queue.retry('a')).toBe(true)
    expect(await collect(queue.list())).toMatchObject([{ state: 'waiting', interruptions: 0 }])
  })
})

describe('the jobs of version 0.2.0', () => {
  it.each([
    ['a lease that has ended', 1000, { lease: 'gone' }],
    ['a running suspect', 1000, { lease: 'gone', wasInterrupted: true, groupSize: 1 }],
    ['a waiting suspect', 0, { wasInterrupted: true, groupSize: 1 }],
  ])('all run at once, each with %s', async (_, dueAtMs, state) => {
    const { db, listen, payloads } = await openQueue()
    await db.transaction((tx) => {
      for (const id of ['a', 'b', 'c']) {
        tx.set(['jobs', 'payloads', id], id)
        tx.set(['jobs', 'schedule', dueAtMs, id], { id, attempts: 0, ...state })
      }
    })
    listen(hang, { concurrency: 8 })
    await expect.poll(payloads).toEqual(['a', 'b', 'c'])
  })

  it('can be cancelled once their lease has ended', async () => {
    const { db, queue, storedKeyCount } = await openQueue()
    await db.set(['jobs', 'payloads', 'a'], 'old')
    await db.set(['jobs', 'schedule', 1000, 'a'], { id: 'a', attempts: 0, lease: 'gone' })
    expect(await queue.cancel('a')).toBe(true)
    expect(await storedKeyCount()).toBe(0)
  })

  it('hold their ID while they run', async () => {
    const { db, queue, listen, payloads, advance, drained, storedKeyCount } = await openQueue()
    await db.transaction((tx) => {
      tx.set(['jobs', 'payloads', 'a', '0'], 'old')
      tx.set(['jobs', 'holders', 'a'], { sequence: '0' })
      tx.set(['jobs', 'schedule', tx.startedAtMs + leaseMs, '0'], {
        id: 'a',
        sharesId: true,
        attempts: 0,
        lease: 'old',
      })
    })
    await queue.enqueue('new', { id: 'a' })
    await queue.enqueue('unrelated')
    listen(() => {})
    await expect.poll(payloads).toEqual(['unrelated'])

    await advance(leaseMs)
    await drained()
    expect(payloads()).toEqual(['unrelated', 'old', 'new'])
    expect(await storedKeyCount()).toBe(0)
  })
})

it('records a job that has blocked the event loop before it starts the next of its batch', async () => {
  const { db, queue, listen, drained } = await openQueue()
  const visibilityTimeoutMs = 4000
  await db.transaction((tx) => ['blocks', 'next'].map((payload) => queue.enqueueIn(tx, payload)))
  let remaining: Promise<unknown[]> | undefined
  const handle = async ({ payload }: Job) => {
    await undefined
    if (payload === 'next') remaining = collect(queue.list())
    else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, visibilityTimeoutMs / 5)
  }

  listen(handle, { concurrency: 2, visibilityTimeoutMs })
  await drained()
  expect(await remaining).toMatchObject([{ payload: 'next' }])
})

it.each([
  ['throws', (value: unknown) => ({ value: new URL(`${value}`) })],
  ['turns asynchronous', async (value: unknown) => ({ value })],
])('charges a job on whose payload the schema %s', async (_, validate) => {
  const { db, queue, drained } = await openQueue()
  await queue.enqueue('not a URL')
  const strict = new Queue(
    db.subspace<unknown>(['jobs'], { schema: { '~standard': { version: 1, vendor: 'test', validate } } }),
  )
  strict.listen(() => {}, { maxAttempts: 1, onError() {} })

  await drained()
  expect(await collect(strict.deadLetters())).toMatchObject([{ payload: undefined }])
})
