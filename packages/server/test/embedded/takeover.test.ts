import { expect, it } from 'vitest'
import { openEmbedded, separateOpeners, temporaryDirectory } from '../support/embedded.ts'

it('takes over a directory when its owner closes', async () => {
  separateOpeners()
  const directory = temporaryDirectory()
  const owner = await openEmbedded(directory)
  const other = await openEmbedded(directory)
  await owner.put(1)
  expect(other.database.local).toBeUndefined()
  await owner.close()
  await expect.poll(() => other.database.local !== undefined, { interval: 5, timeout: 45_000 }).toBe(true)
  expect(await other.get()).toBe(1)
})
