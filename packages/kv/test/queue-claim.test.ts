import { expect, it, onTestFinished } from 'vitest'
import { open } from '../src/index.ts'
import { Queue } from '../src/queue.ts'
import { Leases } from '../src/queue-leases.ts'
import { QueueTables } from '../src/queue-tables.ts'

it("does not claim in a busy loop when the consumer's own lease has ended by PD's clock", async () => {
  const db = await open(':memory:')
  onTestFinished(() => db.close())
  const tables = new QueueTables(db)
  const leases = new Leases(tables, { visibilityTimeoutMs: 0, maxAttempts: 5, maxInterruptions: 5, backoffMs: 0 })
  const lookAheadMs = 1000
  const claimOne = () =>
    tables.schedule.transaction((tx) => leases.claim(tx, { count: 1, start: [0, ''], lookAheadMs }, () => true))

  const id = await new Queue(db).enqueue('job')
  expect((await claimOne()).leases).toHaveLength(1)

  leases.ends = new Map([[id, 0]])
  expect(await claimOne()).toMatchObject({ leases: [], hasMore: false, nextDueInMs: lookAheadMs })
})
