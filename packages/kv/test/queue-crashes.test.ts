import { once } from 'node:events'
import { type Job, Queue } from '@stratakv/kv/queue'
import { expect, it } from 'vitest'
import { Leases } from '../src/queue-leases.ts'
import { QueueTables } from '../src/queue-tables.ts'
import { collect } from './open-database.ts'
import { openQueue } from './support/open-queue.ts'

const hang = ({ signal }: Job) => once(signal, 'abort')

it.each([
  ['a first crash', {}, 3],
  ['repeated crashes', { wasInterrupted: true, groupSize: 2 }, 1],
])('runs new jobs and other queues while the jobs of %s run again', async (_, state, runningCount) => {
  const { db, queue, listen, payloads, jobs } = await openQueue()
  await db.transaction((tx) => {
    for (const id of ['a', 'b', 'c']) {
      tx.set(['jobs', 'payloads', id], id)
      tx.set(['jobs', 'schedule', 1000, id], { id, attempts: 0, lease: 'gone', ...state })
    }
  })
  listen(hang, { concurrency: 8, visibilityTimeoutMs: 3_600_000 })
  await expect.poll(() => jobs.length).toBe(runningCount)

  const other = new Queue(db.subspace(['other']))
  other.listen(() => {})
  await Promise.all([other.enqueue(0), queue.enqueue('new')])
  await expect.poll(() => other.count()).toBe(0)
  await expect.poll(payloads).toContain('new')
  expect(jobs.map(({ attempt }) => attempt)).toEqual(Array(runningCount + 1).fill(1))
})

it('halves the group of a job that crashes its process, and charges only that job', async () => {
  const { db, queue, advance } = await openQueue()
  const tables = new QueueTables(db.subspace(['jobs']))
  const leases = new Leases(tables, { concurrency: 8, visibilityTimeoutMs: 60_000, maxAttempts: 2, backoffMs: 0 })
  const claim = { count: 8, start: [1, ''], includesSuspects: true, lookAheadMs: 0 } as const
  for (const id of 'abcdeXgh') await queue.enqueue(id, { id })

  const groups: string[] = []
  while ((await queue.count()) > 0) {
    const { leases: group } = await tables.schedule.transaction((tx) => leases.claim(tx, claim, () => false))
    const ids = group.map(({ state }) => state.id).join('')
    if (ids !== '') groups.push(ids)

    const outcomes = new Map(group.map((lease) => [lease, { type: 'completed' } as const]))
    if (ids.includes('X')) await advance(60_000)
    else await tables.schedule.transaction((tx) => leases.record(tx, outcomes))
  }

  expect(groups.filter((ids) => ids.includes('X'))).toEqual(['abcdeXgh', 'abcdeXgh', 'eXgh', 'eX', 'X', 'X'])
  expect(await collect(queue.deadLetters())).toMatchObject([{ id: 'X', attempts: 2 }])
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
