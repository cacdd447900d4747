import { KiB } from '@stratakv/core'
import { internalsOf } from '@stratakv/server/internal'
import { expect, it } from 'vitest'
import { simulatedNode } from './support/simulated-node.ts'

it('the limits of the Raft log can be changed online', async () => {
  await using simulated = await simulatedNode({ 'raftstore.raft-log-gc-tick-interval': 3_600_000 })
  const { node, clock, settle } = simulated
  const [replica] = internalsOf(node.store).raftStore.replicas.values()
  for (let index = 0; index < 8; index++) await settle(node.raw.put('key', new Uint8Array(KiB(16))))
  await clock.advance(1500)
  expect(replica!.log.sizeBytes).toBeGreaterThan(KiB(128))

  await node.changeConfig({ 'raftstore.raft-log-gc-tick-interval': '1s', 'raftstore.raft-log-gc-size-limit': '64KiB' })
  await clock.advance(1500)
  expect(replica!.log.sizeBytes).toBeLessThan(KiB(64))
})
