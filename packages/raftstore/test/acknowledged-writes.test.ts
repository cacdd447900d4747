import { type KeyChange, NoSpaceError } from '@stratakv/core'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { DiskSpaceGuard, prepareRegions, RaftKv } from '../src/index.ts'
import { anyStoreOptions, openSingleStore, wholeRegion } from './store-fixture.ts'

const context = { regionId: 1 }
/** Sets the key that `read` reads. */
const put = (value: number) =>
  ({ type: 'put', cf: 'default', key: Uint8Array.of(1), value: Uint8Array.of(value) }) as const

/** A store whose engine can be made to block or fail writes. */
async function startStore() {
  const [engine, logEngine] = [createMemoryEngine(), createMemoryRaftLog()]
  const held: { isHolding: boolean; waiting: (() => void)[]; failure: Error | undefined } = {
    isHolding: false,
    waiting: [],
    failure: undefined,
  }
  const write = engine.write.bind(engine)
  engine.write = async (changes: readonly KeyChange[], options) => {
    if (held.isHolding) await new Promise<void>((resolve) => held.waiting.push(resolve))
    if (held.failure !== undefined) throw held.failure
    return write(changes, options)
  }
  const release = () => {
    held.isHolding = false
    for (const resume of held.waiting.splice(0)) resume()
  }
  await prepareRegions(engine, [wholeRegion([{ id: 3, storeId: 1, role: 'voter' }])])
  const store = await openSingleStore(engine, logEngine)
  await store.waitForSoleVoterLeaders()
  const kv = new RaftKv({ store, diskSpace: new DiskSpaceGuard({ reserveBytes: 0 }) }, { raftEntryMaxBytes: 1024 })
  const read = async () => {
    const snapshot = await kv.snapshot(context)
    try {
      return await snapshot.get('default', Uint8Array.of(1))
    } finally {
      snapshot.release()
    }
  }
  return { engine, store, kv, read, held, release }
}

/** A store that has acknowledged a write which does not reach the engine until `release`. */
async function startWithUnappliedWrite() {
  const started = await startStore()
  started.held.isHolding = true
  await started.kv.write(context, [put(1)])
  return started
}

const soon = () => new Promise((resolve) => setTimeout(resolve, 20))

describe('a write', () => {
  it('is acknowledged when it is in the log, and a read waits until the engine has it', async () => {
    const { store, kv, read, release } = await startWithUnappliedWrite()
    const responses: unknown[] = []
    const reading = read().then((value) => responses.push(value))
    await soon()
    expect(responses).toEqual([])
    release()
    await reading
    expect(responses).toEqual([Uint8Array.of(1)])
    // Nothing is outstanding, so the read does not wait.
    expect(kv.snapshot(context)).not.toBeInstanceOf(Promise)
    await store.close()
  })

  it('is not acknowledged early for a while after a read had to wait for the engine', async () => {
    const { store, kv, read, held, release } = await startWithUnappliedWrite()
    const reading = read()
    release()
    await reading
    held.isHolding = true
    const responses: string[] = []
    const writing = kv.write(context, [put(2)]).then(() => responses.push('written'))
    await soon()
    expect(responses).toEqual([])
    // Every acknowledged write is in the engine.
    expect(kv.snapshot(context)).not.toBeInstanceOf(Promise)
    release()
    await writing
    expect(await read()).toEqual(Uint8Array.of(2))
    await store.close()
  })

  it('delays a later read, which does not wait for subsequent writes', async () => {
    const { store, kv, read, held, release } = await startWithUnappliedWrite()
    const reading = read()
    const writing = kv.write(context, [put(2)])
    await soon()
    // Release only the first batch: the second one blocks again.
    held.waiting.shift()!()
    expect(await reading).toEqual(Uint8Array.of(1))
    release()
    await writing
    expect(await read()).toEqual(Uint8Array.of(2))
    await store.close()
  })

  it('is in the engine when awaitApplied resolves', async () => {
    const { engine, store, release } = await startWithUnappliedWrite()
    const applied = store.awaitApplied()
    release()
    await applied
    const snapshot = engine.snapshot()
    expect(await snapshot.get('default', Uint8Array.of('z'.charCodeAt(0), 1))).toEqual(Uint8Array.of(1))
    snapshot.release()
    await store.close()
  })

  it('is acknowledged early only up to a bounded backlog', async () => {
    const { store, kv, held, release } = await startStore()
    held.isHolding = true
    const { maxApplyBatchBytes } = anyStoreOptions({ storeId: 1 })
    const valueBytes = 1000
    const big = { type: 'put', cf: 'default', key: Uint8Array.of(2), value: new Uint8Array(valueBytes) } as const
    let ackedCount = 0
    const writes = Array.from({ length: 300 }, () => kv.write(context, [big]).then(() => ackedCount++))
    await soon()
    // At least one batch, which holds about 60 writes, and at most one in flight and one staged.
    expect(ackedCount).toBeGreaterThan(60)
    expect(ackedCount * valueBytes).toBeLessThan(3 * maxApplyBatchBytes)
    release()
    await Promise.all(writes)
    await store.close()
  })

  it('that the engine failed to apply makes reads fail instead of returning stale data', async () => {
    const { store, kv, read, held, release } = await startStore()
    await kv.write(context, [put(1)])
    await store.awaitApplied()
    held.isHolding = true
    await kv.write(context, [put(2)])
    held.failure = new NoSpaceError('/db')
    release()
    await store.awaitApplied()
    expect(store.failure).toBeDefined()
    await expect(read()).rejects.toMatchObject({ code: 'REGION_STORE_STOPPED' })
    await store.close()
  })
})
