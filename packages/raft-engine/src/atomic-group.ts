import { RaftEngineError } from './raft-engine-error.ts'

/**
 * Key that marks a batch as part of an atomic group. If rewriting a region needs several batches, they form a group,
 * and recovery applies all of them or none. The marker is a key-value item whose region id field holds the group id.
 * (raft-engine 0.4, `src/purge.rs`. Older versions, such as TiKV 6.1's, treat markers as ordinary key-value pairs.)
 */
const groupMarkerKey = Uint8Array.of(0x5f, 0x5f, 0x01)

/** The position of a batch in its group. Stored as the index in `groupPositions`. */
export type AtomicGroupPosition = 'begin' | 'middle' | 'end'
const groupPositions: readonly AtomicGroupPosition[] = ['begin', 'middle', 'end']

export function encodeGroupMarker(position: AtomicGroupPosition): {
  readonly key: Uint8Array
  readonly value: Uint8Array
} {
  return { key: groupMarkerKey, value: Uint8Array.of(groupPositions.indexOf(position)) }
}

export function isGroupMarker(key: Uint8Array): boolean {
  return key.length === 3 && key[0] === 0x5f && key[1] === 0x5f && key[2] === 0x01
}

/** Returns `undefined` if the value is invalid. */
export function decodeGroupPosition(value: Uint8Array): AtomicGroupPosition | undefined {
  return value.length === 1 ? groupPositions[value[0]!] : undefined
}

/** @throws RAFT_ENGINE_RESERVED_KEY */
export function checkNotReserved(key: Uint8Array): void {
  if (isGroupMarker(key))
    throw new RaftEngineError(
      'RAFT_ENGINE_RESERVED_KEY',
      'key 5F 5F 01 (hex) is reserved for the atomic group markers of Raft Engine; use another key',
    )
}
