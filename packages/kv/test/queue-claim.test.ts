import { expect, it, onTestFinished } from 'vitest'
import { open } from '../src/index.ts'
import { Queue } from '../src/queue.ts'
import { Leases } from '../src/queue-leases.ts'
import { QueueTables, type ScheduleKey } from '../src/queue-tables.ts'

it("does not claim in a busy loop when the consumer's own lease has ended by PD's clock", async () => {
  const db = await open(':memory:')
  onTestFinished(() => db.close())
  const tables = new QueueTables(db)
  const leases = new Leases(tables, { concurrency: 2, visibilityTimeoutMs: 0, maxAttempts: 5, backoffMs: 0 })
  const claimOne = (start: ScheduleKey) =>
    tables.schedule.transaction((tx) =>
      leases.claim(tx, { count: 1, start, includesSuspects: false, lookAheadMs: 0 }, () => true),
    )

  await new Queue(db).enqueue('job')
  expect((await claimOne([1, ''])).leases).toHaveLength(1)

  const skipped = await claimOne([1, ''])
  expect(skipped.leases).toEqual([])
  expect((await claimOne(skipped.next)).hasMore).toBe(false)
})
