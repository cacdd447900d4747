// Four workers increment one counter. They leave one after the other, so the directory changes its owner.
import assert from 'node:assert/strict'
import cluster from 'node:cluster'
import { once } from 'node:events'
import { open } from '@stratakv/kv'

if (cluster.isPrimary) {
  const exits = await Promise.all([1, 2, 3, 4].map(() => once(cluster.fork(), 'exit')))
  assert.deepEqual(
    exits.map(([code]) => code),
    [0, 0, 0, 0],
  )
  assert.equal(await (await open('./data')).get(['hits']), 200 * (1 + 2 + 3 + 4))
} else {
  const db = await open('./data')
  await db.increment(['started'])
  while ((await db.get(['started'])) < 4) await new Promise((resolve) => setTimeout(resolve, 10))
  for (let count = 0; count < 200 * cluster.worker.id; count++) await db.increment(['hits'])
  cluster.worker.disconnect()
}
