// @module-tag slow
import { expect, it } from 'vitest'
import { key, openEmbedded, separateOpeners, temporaryDirectory } from '../support/embedded.ts'

it.each(['thread', 'machine'])('steps down for a writer with other settings on its %s, and reads on', async (place) => {
  if (place === 'machine') separateOpeners()
  const directory = temporaryDirectory()
  const first = await openEmbedded(directory, { config: { 'gc.life-time': '24h' } })
  await first.put(1)
  const reader = await openEmbedded(directory, { readOnly: true })
  await first.close()
  expect(await reader.get()).toBe(1)
  const snapshot = await reader.database.client.snapshot()

  const config = { 'gc.life-time': '48h', 'storage.block-cache.capacity': '9MiB' }
  const second = await openEmbedded(directory, { config })
  expect(second.database.local !== undefined, 'the writer is the owner').toBe(true)
  await second.put(2)
  expect((await snapshot.get(key))?.[0], "in the reader's earlier snapshot").toBe(1)
  expect(await reader.get()).toBe(2)
})
