import { varintBytes } from '@stratakv/core/internal'
import type { Entry } from './entry.ts'

/** Approximate size of an entry in a protobuf message. Message and batch limits count these bytes. */
export function entryBytes(entry: Entry): number {
  const { term, index, data, context } = entry
  let bytes = 2 + 1 + varintBytes(term) + 1 + varintBytes(index)
  if (data.length > 0) bytes += 1 + varintBytes(data.length) + data.length
  if (context.length > 0) bytes += 1 + varintBytes(context.length) + context.length
  return bytes
}

export function entriesBytes(entries: readonly Entry[]): number {
  let bytes = 0
  for (const entry of entries) bytes += entryBytes(entry)
  return bytes
}

/**
 * Total size of the entries' `data` fields. The in-flight window and `maxUncommittedBytes` are measured in these bytes.
 */
export function payloadBytes(entries: readonly Pick<Entry, 'data'>[]): number {
  let bytes = 0
  for (const { data } of entries) bytes += data.length
  return bytes
}

/**
 * Returns the longest prefix of `entries` that fits into `maxBytes`. The first entry is always included, even if it is
 * larger.
 */
export function limitEntries(entries: readonly Entry[], maxBytes: number): readonly Entry[] {
  let bytes = 0
  for (let at = 0; at < entries.length; at++) {
    bytes += entryBytes(entries[at]!)
    if (bytes > maxBytes && at > 0) return entries.slice(0, at)
  }
  return entries
}
