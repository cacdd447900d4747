import type { LogIndex, Term } from '@stratakv/core'
import { checkBytes } from '@stratakv/core/internal'
import * as eraftpb from '@stratakv/proto/eraftpb'
import type { Entry, EntryType } from '../entry.ts'
import { raftCodecError } from './codec-error.ts'

const entryTypes: readonly EntryType[] = ['normal', 'conf-change', 'conf-change-v2']

export function entryToProto(entry: Entry): eraftpb.Entry {
  const { type, term, index, data, context } = entry
  const entryType = entryTypes.indexOf(type) as eraftpb.EntryType
  return eraftpb.Entry.create({ entryType, term, index, data, context })
}

/** @throws RAFT_RECORD */
export function entryFromProto(entry: eraftpb.Entry): Entry {
  const { entryType, term, index, data, context } = entry
  const type = entryTypes[entryType]
  if (type === undefined) throw raftCodecError(`unknown entry type ${entryType}`)
  return { type, term, index, data, context }
}

/** Protobuf tags of the fields of a normal entry, in encoding order. */
const tags = { term: 0x10, index: 0x18, data: 0x22 } as const

/** Maximum size of an entry header: three tags, two varints of up to 8 bytes, and a length of up to 5 bytes. */
export const maxEntryHeaderBytes = 24

/**
 * Encodes an entry for the log engine as eraftpb.Entry. The data of most entries is already preceded by its header in
 * memory, because the entry was proposed locally or arrived in a message. The result is
 * then a view of those bytes, and nothing is copied.
 */
export function encodeEntry(entry: Entry): Uint8Array {
  checkBytes('entry.data', entry.data)
  return encodedEntryView(entry) ?? eraftpb.Entry.encode(entryToProto(entry))
}

/**
 * Writes the header of a normal entry in front of its data. {@link maxEntryHeaderBytes} bytes must be reserved there.
 */
export function putEntryHeader(data: Uint8Array, term: Term, index: LogIndex): void {
  const header = encodeHeader(term, index, data.length)
  const target = new Uint8Array(data.buffer, data.byteOffset - header.length, header.length)
  for (let at = 0; at < header.length; at++) target[at] = header[at]!
}

/**
 * Returns the encoded entry as a view of existing memory, if the bytes in front of its data match its header. Otherwise
 * returns `undefined`.
 */
function encodedEntryView({ type, term, index, data, context }: Entry): Uint8Array | undefined {
  if (type !== 'normal' || context.length > 0 || data.length === 0 || data.byteOffset === 0) return undefined
  const header = encodeHeader(term, index, data.length)
  if (data.byteOffset < header.length) return undefined
  const record = new Uint8Array(data.buffer, data.byteOffset - header.length, header.length + data.length)
  for (let at = 0; at < header.length; at++) if (record[at] !== header[at]) return undefined
  return record
}

/** Encodes what precedes the data of a normal entry: the term, the index and the data length. */
function encodeHeader(term: Term, index: LogIndex, dataBytes: number): number[] {
  const header: number[] = []
  pushField(header, tags.term, term)
  pushField(header, tags.index, index)
  pushField(header, tags.data, dataBytes)
  return header
}

function pushField(header: number[], tag: number, value: number): void {
  header.push(tag)
  let rest = value
  for (; rest >= 128; rest = Math.floor(rest / 128)) header.push((rest % 128) | 128)
  header.push(rest)
}

/**
 * Decodes an eraftpb.Entry. The entry's `data` and `context` are views of `record`, not copies. @throws RAFT_RECORD
 */
export function decodeEntry(record: Uint8Array): Entry {
  let entry: eraftpb.Entry
  try {
    entry = eraftpb.Entry.decode(record)
  } catch (cause) {
    throw raftCodecError(`entry: ${(cause as Error).message}`, { cause })
  }
  return entryFromProto(entry)
}
