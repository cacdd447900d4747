/**
 * Protobuf encoding of Raft entries, membership changes and messages, in TiKV's format (eraftpb). For applications that
 * store or send them; the algorithm itself does not need it.
 *
 * @packageDocumentation
 */

export { RaftError } from '../raft-error.ts'
export { eraftConfChangeCodec } from './conf-change-codec.ts'
export { decodeEntry, encodeEntry } from './entry-codec.ts'
export { decodeMessage, encodeMessage } from './message-codec.ts'
