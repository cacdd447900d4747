import { emptyBytes, type Modify } from '@stratakv/core'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { expect, it } from 'vitest'
import { DiskSpaceGuard, prepareRegions, RaftKv } from '../src/index.ts'
import { openSingleStore, wholeRegion } from './store-fixture.ts'

const key = (byte: number) => Uint8Array.of(byte)
const put = (byte: number): Modify => ({ type: 'put', cf: 'default', key: key(byte), value: key(byte) })
const deleteRange: Modify = { type: 'delete-range', cf: 'default', start: key(1), end: key(5) }
const [left, right] = [{ regionId: 1 }, { regionId: 2 }]

/**
 * Two regions that meet at key 5. The left one has the keys 1 and 2, and has begun to delete its range. That deletion
 * waits for `finish`, while the engine lets other writes pass.
 */
async function startWithPendingDeletion() {
  const [engine, logEngine] = [createMemoryEngine(), createMemoryRaftLog()]
  await prepareRegions(engine, [
    { ...wholeRegion([{ id: 3, storeId: 1, role: 'voter' }]), endKey: key(5) },
    { ...wholeRegion([{ id: 4, storeId: 1, role: 'voter' }]), id: 2, startKey: key(5), endKey: emptyBytes },
  ])
  const open = async () => {
    const store = await openSingleStore(engine, logEngine)
    await store.waitForSoleVoterLeaders()
    const kv = new RaftKv({ store, diskSpace: new DiskSpaceGuard({ reserveBytes: 0 }) }, { raftEntryMaxBytes: 1024 })
    const read = async (context: typeof left, ...bytes: number[]) => {
      const snapshot = await kv.snapshot(context)
      const values = await snapshot.getMany('default', bytes.map(key))
      snapshot.release()
      return values.map((value) => value?.[0])
    }
    return { store, kv, read }
  }
  const opened = await open()
  await opened.kv.write(left, [put(1), put(2)])
  const original = engine.deleteRange.bind(engine)
  let finish: (error?: Error) => void = () => {}
  const started = new Promise<void>((resolve) => {
    engine.deleteRange = async (...args) => {
      engine.deleteRange = original
      resolve()
      const error = await new Promise((end) => {
        finish = end
      })
      if (error !== undefined) throw error
      return original(...args)
    }
  })
  const deleted = opened.kv.write(left, [deleteRange])
  await started
  return { ...opened, open, deleted, finish }
}

it('lets other regions write and read meanwhile, and keeps the order within its own region', async () => {
  const { store, kv, read, deleted, finish } = await startWithPendingDeletion()
  const later = kv.write(left, [put(2)])
  await kv.write(right, [put(7)])
  expect(await read(right, 7)).toEqual([7])
  expect(await Promise.race([deleted, later, 'neither'])).toBe('neither')
  finish()
  await Promise.all([deleted, later])
  expect(await read(left, 1, 2)).toEqual([undefined, 2])
  await store.close()
})

it('is repeated after a restart if it did not finish, although later writes of other regions were applied', async () => {
  const { store, kv, read, open, deleted, finish } = await startWithPendingDeletion()
  await kv.write(right, [put(7)])
  await read(right, 7)
  finish(new Error('crashed'))
  await expect(deleted).rejects.toThrow()
  await store.close()
  const restarted = await open()
  expect(await restarted.read(left, 1, 2)).toEqual([undefined, undefined])
  expect(await restarted.read(right, 7)).toEqual([7])
  await restarted.store.close()
})

it('is awaited by close', async () => {
  const { store, deleted, finish } = await startWithPendingDeletion()
  deleted.catch(() => {})
  const closed = store.close()
  await new Promise(setImmediate)
  expect(await Promise.race([closed, 'open'])).toBe('open')
  finish()
  await closed
})
