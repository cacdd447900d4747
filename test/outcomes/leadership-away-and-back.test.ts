import { StaleCommandError, seededRandom, unlimitedAdmission } from '@stratakv/core'
import { commitCommand, prewriteCommand } from '@stratakv/storage'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { type ClusterStore, SimulatedCluster } from '../../packages/raftstore/test/cluster/simulated-cluster.ts'
import { storageOn } from '../../packages/storage/test/storage-fixture.ts'

const text = (word: string) => new TextEncoder().encode(word)
const context = { kv: { regionId: 1 } }
const key = text('k')

let cluster: SimulatedCluster
let leader: ClusterStore
let other: ClusterStore

beforeEach(async () => {
  cluster = await SimulatedCluster.start(seededRandom(1), { storeCount: 3 })
  await cluster.clock.advance(5000)
  leader = cluster.leaderOf(1)!.store
  other = cluster.stores.find(({ id }) => id !== leader.id)!
})

afterEach(() => cluster.close())

async function transferLeaderTo(store: ClusterStore): Promise<void> {
  cluster.leaderOf(1)!.replica.transferLeader(store.store.replicas.get(1)!.meta.id)
  while (cluster.leaderOf(1)?.store.id !== store.id) await cluster.clock.advance(1)
}

/** Storage whose commands wait for `open` between processing and writing, as with a busy disk or flow control. */
function gatedStorage({ kv }: ClusterStore) {
  let open = () => {}
  const opened = new Promise<void>((resolve) => {
    open = resolve
  })
  const admission = { ...unlimitedAdmission(), charge: () => opened.then(() => 'charged' as const) }
  return { storage: storageOn(undefined, {}, { kv, admission }).storage, open }
}

const settle = <T>(promise: Promise<T>): Promise<T> => cluster.clock.settle(promise, 5000)
const storageAt = ({ kv }: ClusterStore) => storageOn(undefined, {}, { kv }).storage

it('lets only one of two compare-and-swaps win when leadership moves away and back between read and write', async () => {
  const { storage, open } = gatedStorage(leader)
  const swap = { context, key, previousValue: undefined }
  const first = storage.raw.compareAndSwap({ ...swap, value: text('first') })
  await cluster.clock.advance(5)
  await transferLeaderTo(other)
  expect(await settle(storageAt(other).raw.compareAndSwap({ ...swap, value: text('second') }))).toMatchObject({
    succeeded: true,
  })
  await transferLeaderTo(leader)
  open()
  await expect(settle(first)).rejects.toBeInstanceOf(StaleCommandError)
  expect(await settle(Promise.resolve(storageAt(leader).raw.get({ context, key })))).toEqual(text('second'))
})

it('does not write over what another transaction committed while leadership was away', async () => {
  const { storage, open } = gatedStorage(leader)
  const prewrite = (startTs: bigint, value: string) =>
    prewriteCommand({
      context,
      mutations: [{ kind: 'put', key, value: text(value) }],
      primary: key,
      startTs,
      lockTtlMs: 3000,
    })
  const late = storage.execute(prewrite(10n, 'late'))
  await cluster.clock.advance(5)
  await transferLeaderTo(other)
  const there = storageAt(other)
  await settle(there.execute(prewrite(20n, 'committed')))
  await settle(there.execute(commitCommand({ context, keys: [key], startTs: 20n, commitTs: 30n })))
  await transferLeaderTo(leader)
  open()
  await expect(settle(late)).rejects.toBeInstanceOf(StaleCommandError)
})
