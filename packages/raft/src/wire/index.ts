/**
 * Protobuf encoding of Raft entries, membership changes and messages, in TiKV's format (eraftpb). For applications that
 * store or send them; the algorithm itself does not need it.
 *
 * @packageDocumentation
 */
export { eraftConfChanges } from './conf-change-record.ts'
export {
  decodeEntry,
  encodeEntry,
  entryFromMessage,
  entryToMessage,
  maxEntryHeaderBytes,
  putEntryHeader,
} from './entry-record.ts'
export { decodeMessage, encodeMessage, messageFromRecord, messageToRecord } from './message-record.ts'
export { RaftRecordError } from './record-error.ts'
