import { seededRandom } from '@stratakv/core'
import { open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import type { Parts } from '@stratakv/server'
import { type FaultyFileSystem, faultyFileSystem } from '@stratakv/testkit'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { collect, openDatabase } from './open-database.ts'
import { temporaryDirectory } from './support/opener.ts'

beforeEach(() => void vi.spyOn(process, 'emitWarning').mockReturnValue())
afterEach(() => void vi.useRealTimers().restoreAllMocks())

it.each([
  ['the Raft log', /raft-engine/],
  ["PD's metadata", /[/\\]pd[/\\]/],
])('continues writes, watches, consumers and the sweeper after a failed write of %s', async (_, path) => {
  let disk!: FaultyFileSystem
  const parts: Parts = {
    fileSystem: async ({ createDefault }) =>
      (disk = faultyFileSystem(await createDefault(), { random: seededRandom(1) })),
  }
  const onSweepError = vi.fn()
  const onError = vi.fn()
  await using db = await open(temporaryDirectory(), { parts, sweepIntervalMs: 10, onSweepError })
  const queue = new Queue(db.subspace(['jobs']))
  queue.listen(() => db.set(['watched'], 'by the job', { ttlMs: 1 }), { onError })
  const changes = collect(db.watch(['watched']), 4)
  await db.set(['watched'], 'before')

  disk.arm({ on: ['write', 'append'], path, fault: { type: 'error', errno: 'ENOSPC' } })
  // PD has to write before it issues a timestamp at this time.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 5000 })
  const inFlight = db.set(['watched'], 'in flight')
  vi.useRealTimers()
  await inFlight
  await queue.enqueue(0)

  expect((await changes).map(({ value }) => value)).toEqual(['before', 'in flight', 'by the job', undefined])
  expect(onError).toHaveBeenCalled()
  expect(onSweepError).toHaveBeenCalled()
  expect(process.emitWarning).toHaveBeenCalledWith(expect.any(String), { code: 'KV_NODE_FAILED' })
})

it('tells a consumer why it ends when the application closes the node under the database', async () => {
  const { db, node } = await openDatabase()
  const onError = vi.fn()
  new Queue(db).listen(() => {}, { onError })
  await node.close()
  await expect.poll(() => onError.mock.calls).toMatchObject([[{ name: 'ClosedError' }]])
})
