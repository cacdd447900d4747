import { nextIteration } from '@stratakv/core/internal'
import { expect, it } from 'vitest'
import { WriteQueue, type WriteQueueDeps } from '../src/write-queue.ts'

/** A queue on a database whose syncs end on request. A sync covers only the commits from before its start. */
function queueWithHeldSyncs() {
  const wal = { commitCount: 0, durableCount: 0 }
  const syncs: (() => void)[] = []
  const handle = {
    putSync() {},
    syncWal(done: () => void) {
      const { commitCount } = wal
      syncs.push(() => {
        wal.durableCount = commitCount
        done()
      })
    },
  }
  class Transaction {
    commit(done: () => void) {
      wal.commitCount++
      done()
    }
  }
  const database = { handles: { default: handle, meta: handle }, native: { Transaction }, trimNewWal() {} }
  const snapshots = { beforeCommit() {}, afterCommit() {} }
  const queue = new WriteQueue({ database, snapshots } as unknown as WriteQueueDeps, 0)
  const finishSyncs = async () => {
    for (await nextIteration(); syncs.length > 0; await nextIteration()) syncs.shift()!()
  }
  return { queue, wal, finishSyncs }
}

const batch = [{ type: 'put', cf: 'default', key: Uint8Array.of(1), value: Uint8Array.of(1) }] as const

it.each<[string, (queue: WriteQueue) => Promise<void>]>([
  ['a synced write', (queue) => queue.write(batch, { sync: true })],
  ['a write followed by a sync', (queue) => queue.write(batch, { sync: false }).then(() => queue.sync())],
])('%s is durable when it resolves, even if it commits during an earlier sync', async (_, write) => {
  const { queue, wal, finishSyncs } = queueWithHeldSyncs()
  await queue.write(batch, { sync: false })
  const earlierSync = queue.sync()
  await nextIteration()
  const durableCountAtAck = write(queue).then(() => wal.durableCount)
  await nextIteration()
  expect(wal).toEqual({ commitCount: 2, durableCount: 0 })
  await finishSyncs()
  await earlierSync
  expect(await durableCountAtAck).toBe(2)
})
