// @module-tag slow

import { setTimeout as sleep } from 'node:timers/promises'
import { KiB } from '@stratakv/core'
import { StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { prewriteCommand } from '@stratakv/storage'
import { expect, it, onTestFinished } from 'vitest'
import { overriding } from './support/simulated-node.ts'

async function openNode({ config, ...options }: StorageNodeOptions = {}) {
  const node = await StorageNode.open({
    ...options,
    config: { 'storage.engine': 'memory', 'storage.api-version': 1, ...config },
  })
  onTestFinished(() => node.close())
  let lockCount = 0
  node.store.observe({
    onWrite: (_, { changes }) => {
      lockCount += changes.filter(({ cf }) => cf === 'lock').length
    },
  })
  /** Returns whether the transaction has committed without locks. */
  const commitsInOnePhase = async (count: number, valueBytes: number) => {
    await node.txn((txn) => {
      for (let index = 0; index < count; index++) txn.put(`key ${index}`, new Uint8Array(valueBytes))
    })
    expect(await (await node.snapshot()).get(`key ${count - 1}`)).toHaveLength(valueBytes)
    return lockCount === 0
  }
  return { node, commitsInOnePhase }
}

// A one-phase commit has at most 4,096 keys and 1 MiB.
it.each([
  [4096, 200, true],
  [4097, 1, false],
  [10, KiB(100), true],
  [11, KiB(100), false],
])('commits %i keys with %i bytes each in one phase: %s', async (count, valueBytes, isOnePhase) => {
  const { commitsInOnePhase } = await openNode()
  expect(await commitsInOnePhase(count, valueBytes)).toBe(isOnePhase)
})

it('commits in two phases what does not fit in one Raft entry', async () => {
  const { commitsInOnePhase } = await openNode({ config: { 'raftstore.raft-entry-max-size': KiB(128) } })
  expect(await commitsInOnePhase(500, KiB(1))).toBe(false)
})

it('does not fall back to two phases for a valid read that arrives during a long prewrite', async () => {
  const { node } = await openNode({
    config: { 'resolved-ts.enable': false },
    parts: {
      async placementDriver({ createDefault }) {
        const pd = await createDefault()
        return overriding(pd, { timestamps: (count) => pd.timestamps(count).finally(() => sleep(20)) })
      },
    },
  })
  await node.txn((txn) => txn.put('first', ''))
  // The store's last timestamp from PD becomes stale.
  await sleep(600)
  const startTs = await node.store.placementDriver.timestamps(1)
  const readTs = await node.store.placementDriver.timestamps(3)
  const context = { kv: { regionId: node.store.regions[0]!.id } }
  const mutations = Array.from({ length: 4000 }, (_, index) => ({
    kind: 'put' as const,
    key: Buffer.from(`${index}`),
    value: Buffer.of(1),
  }))
  const prewritten = internalsOf(node.store).storage.execute(
    prewriteCommand({ context, mutations, primary: mutations[0]!.key, startTs, lockTtlMs: 3000, tryOnePhase: true }),
  )
  await sleep(0)
  await internalsOf(node.store).storage.get({ context, key: Buffer.from('other'), version: readTs })
  expect((await prewritten).onePhaseCommitTs, 'it is 0 after a fallback').not.toBe(0n)
})
