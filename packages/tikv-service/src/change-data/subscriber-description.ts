import { splitKeyspaceKey } from '@stratakv/api-v2'
import { compareBytes, type KeyRange } from '@stratakv/core'
import { toEscapedText } from '@stratakv/core/internal'

const maxKeyBytes = 32

interface Subscriber {
  /** As user keys. */
  readonly range: KeyRange
  /** `RawKV` or `TxnKV` if the keys are in keyspaces. */
  readonly kvApi: string | undefined
  readonly userAgent: string | undefined
}

/** Returns the smallest range that contains both. An empty end is unbounded. */
export function mergeRanges(left: KeyRange, right: KeyRange = left): KeyRange {
  const isLeftLonger = left.end.length === 0 || (right.end.length > 0 && compareBytes(left.end, right.end) > 0)
  return {
    start: compareBytes(left.start, right.start) < 0 ? left.start : right.start,
    end: isLeftLonger ? left.end : right.end,
  }
}

/** Describes a CDC client for an operator: `RawKV keys from "a" in keyspace 1 to "b" in keyspace 1; grpc-go/1.60`. */
export function describeSubscriber({ range: { start, end }, kvApi, userAgent }: Subscriber): string {
  const format = (key: Uint8Array) => {
    const split = kvApi === undefined ? undefined : splitKeyspaceKey(key)
    const shown = split?.userKey ?? key
    const text = `"${toEscapedText(shown.subarray(0, maxKeyBytes))}${shown.length > maxKeyBytes ? '…' : ''}"`
    return split === undefined ? text : `${text} in keyspace ${split.keyspaceId}`
  }
  const bounds = [start.length > 0 && `from ${format(start)}`, end.length > 0 && `to ${format(end)}`].filter(Boolean)
  const keys = [bounds.length === 0 && 'all', kvApi, 'keys', ...bounds].filter(Boolean).join(' ')
  return userAgent === undefined ? keys : `${keys}; ${userAgent}`
}
