import { expect, it } from 'vitest'
import { createProfileChunk } from '../../src/stacks/profile-builder.ts'
import { encodeChunks } from '../../src/stacks/profile-codec.ts'

it('lets the event loop run between two chunks', async () => {
  const events: string[] = []
  function* chunks() {
    for (let id = 1; id <= 3; id++) {
      events.push('chunk')
      setImmediate(() => events.push('other work'))
      yield createProfileChunk({ location: [{ id }] })
    }
  }
  await encodeChunks(chunks())
  expect(events).toEqual(['chunk', 'other work', 'chunk', 'other work', 'chunk', 'other work'])
})
