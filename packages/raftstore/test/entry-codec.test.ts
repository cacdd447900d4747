import * as eraftpb from '@stratakv/proto/eraftpb'
import type { Entry } from '@stratakv/raft'
import { entryToProto, newMessage, putEntryHeader } from '@stratakv/raft/internal'
import { decodeEntry, encodeEntry } from '@stratakv/raft/wire'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodePeerMessage, encodePeerMessage } from '../src/wire/peer-message-codec.ts'
import { encodeWrite } from '../src/wire/write-codec.ts'

const noBytes = new Uint8Array(0)
const number = fc
  .oneof(
    fc.integer({ min: 1, max: 300 }),
    fc.maxSafeNat().map((value) => value + 1),
  )
  .filter(Number.isSafeInteger)
const entry: fc.Arbitrary<Entry> = fc.record({
  type: fc.constantFrom('normal', 'conf-change', 'conf-change-v2'),
  term: number,
  index: number,
  data: fc.oneof(
    fc.uint8Array({ maxLength: 300 }),
    // A view, with other bytes in front of it.
    fc.uint8Array({ minLength: 40, maxLength: 300 }).map((bytes) => bytes.subarray(30)),
  ),
  context: fc.oneof(fc.constant(noBytes), fc.uint8Array({ maxLength: 3 })),
})
/** The encoding by the generated protobuf code. */
const referenceEncoding = (one: Entry) => eraftpb.Entry.encode(entryToProto(one))

it('an entry has the same encoding wherever it comes from', async () => {
  await fc.assert(
    fc.property(entry, (one) => {
      expect(encodeEntry(one)).toEqual(referenceEncoding(one))
      expect(encodeEntry(decodeEntry(referenceEncoding(one)))).toEqual(referenceEncoding(one))
      const moved = { ...decodeEntry(referenceEncoding(one)), index: one.index - 1 }
      expect(encodeEntry(moved)).toEqual(referenceEncoding(moved))
    }),
  )
})

it('the data of a write is not copied again for the log, by the leader or by a follower', () => {
  const [key, value] = [new Uint8Array(20).fill(1), new Uint8Array(1000).fill(2)]
  const { data } = encodeWrite({ confVer: 1, version: 1 }, [{ type: 'put', cf: 'default', key, value }])!
  const [term, index] = [7, Number.MAX_SAFE_INTEGER]
  putEntryHeader(data, term, index)
  const proposed: Entry = { type: 'normal', term, index, data, context: noBytes }
  const epoch = { confVer: 1, version: 1 }
  const [from, to] = [{ id: 1, storeId: 1, role: 'voter' } as const, { id: 2, storeId: 2, role: 'voter' } as const]
  const message = newMessage('append', to.id, from.id, term, { entries: [proposed] })
  const bytes = encodePeerMessage({ regionId: 1, from, to, epoch, range: undefined, isTombstone: false, message })
  const [received] = decodePeerMessage(bytes).message.entries
  for (const one of [proposed, received!]) {
    const record = encodeEntry(one)
    expect(record).toEqual(referenceEncoding(proposed))
    expect(record.buffer).toBe(one.data.buffer)
  }
})
