import type { Message } from '@stratakv/raft'
import { newMessage } from '@stratakv/raft/internal'

/** A Raft message from its named fields. `from` and `to` are peer IDs. */
export function raftMessage(fields: Pick<Message, 'type' | 'from' | 'to' | 'term'> & Partial<Message>): Message {
  return newMessage(fields.type, fields.to, fields.from, fields.term, fields)
}
