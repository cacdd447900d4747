import { expect, it } from 'vitest'
import { simulatedNode } from './support/simulated-node.ts'

it('closes while a split waits for region ids from PD', async () => {
  await using world = await simulatedNode({
    'raftstore.split-region-check-tick-interval': 1000,
    'raftstore.region-split-check-diff': 1,
    'coprocessor.region-max-size': 2048,
    'coprocessor.region-split-size': 1024,
  })
  const { clock, node, pd, settle } = world
  let hangingCount = 0
  pd.askSplit = () => new Promise(() => hangingCount++)
  for (const key of 'abcdef') await settle(node.raw.put(key, key.repeat(1000)))
  await clock.advance(3000)
  expect(hangingCount).toBe(1)
  await clock.settle(node.close(), 1000)
})
