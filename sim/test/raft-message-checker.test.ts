import { Entry, Message, MessageType } from '@stratakv/proto/eraftpb'
import { Peer } from '@stratakv/proto/metapb'
import { RaftMessage } from '@stratakv/proto/raft-serverpb'
import { createReferenceChecksum } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { RaftMessageChecker } from '../src/world/raft-message-checker.ts'

function encodeRaftMessage(peerId: number, fields: Partial<Message>, more: Partial<RaftMessage> = {}): Uint8Array {
  const fromPeer = Peer.create({ id: peerId, storeId: peerId })
  const message = Message.create({ msgType: MessageType.MsgAppend, term: 5, ...fields })
  return RaftMessage.encode(RaftMessage.create({ regionId: 7, fromPeer, message, ...more }))
}

const entry = (data: string) => Entry.create({ term: 5, index: 10, data: new TextEncoder().encode(data) })

describe('RaftMessageChecker', () => {
  it('finds two leaders in one term', () => {
    const wire = new RaftMessageChecker(createReferenceChecksum())
    wire.observe(1, 2, encodeRaftMessage(1, {}))
    wire.observe(1, 3, encodeRaftMessage(1, { msgType: MessageType.MsgHeartbeat }))
    wire.observe(2, 3, encodeRaftMessage(2, { term: 6 }))
    wire.observe(2, 1, encodeRaftMessage(2, { msgType: MessageType.MsgRequestVote }))
    expect(wire.violations).toEqual([])
    wire.observe(2, 3, encodeRaftMessage(2, {}))
    expect(wire.violations).toEqual(['region 7 has two leaders in term 5: peers 1 and 2'])
  })

  it('finds two entries at one index of one term', () => {
    const wire = new RaftMessageChecker(createReferenceChecksum())
    wire.observe(1, 2, encodeRaftMessage(1, { entries: [entry('a')] }))
    wire.observe(1, 3, encodeRaftMessage(1, { entries: [entry('a')] }))
    expect(wire.violations).toEqual([])
    wire.observe(1, 3, encodeRaftMessage(1, { entries: [entry('b')] }))
    expect(wire.violations).toEqual(['region 7 has conflicting entries at index 10 of term 5'])
  })

  it('ignores tombstone messages', () => {
    const wire = new RaftMessageChecker(createReferenceChecksum())
    wire.observe(1, 2, encodeRaftMessage(1, { term: 0 }))
    wire.observe(2, 1, encodeRaftMessage(2, { term: 0 }, { isTombstone: true }))
    expect(wire.violations).toEqual([])
  })
})
