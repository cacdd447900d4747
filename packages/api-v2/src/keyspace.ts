import { assert, checkArgument, checkBytes, concatBytes, is, type RequestRange } from '@stratakv/core'

/** Keyspace ids are below 2^24: they take three bytes of each key. */
export const maxKeyspaceId = 0xff_ffff
/** The mode's byte and the keyspace's id. */
export const keyspacePrefixBytes = 4

/** The kinds of keys that have keyspaces. Keys of TiDB have none. */
export type KeyspaceMode = 'raw' | 'txn'

const modeBytes = { raw: 0x72, txn: 0x78 } as const

const keyspaceModeCheck = is.keyOf<KeyspaceMode>({ raw: true, txn: true })

/** The first four bytes of all keys of this kind in the keyspace: `r` or `x`, and the id, big endian. */
export function keyspacePrefix(mode: KeyspaceMode, id: number): Uint8Array {
  checkArgument('mode', mode, keyspaceModeCheck)
  checkArgument('id', id, is.unsigned)
  assert(Number.isInteger(id) && id >= 0 && id <= maxKeyspaceId, 'a keyspace id is a whole number below 2^24')
  return Uint8Array.of(modeBytes[mode], id >>> 16, (id >>> 8) & 0xff, id & 0xff)
}

/** The range of all keys of this kind in the keyspace, not encoded. The end of the last keyspace is `s` or `y` and three zeros. */
export function keyspaceRange(mode: KeyspaceMode, id: number): RequestRange {
  checkArgument('mode', mode, keyspaceModeCheck)
  checkArgument('id', id, is.unsigned)
  const start = keyspacePrefix(mode, id)
  const end = id === maxKeyspaceId ? Uint8Array.of(modeBytes[mode] + 1, 0, 0, 0) : keyspacePrefix(mode, id + 1)
  return { start, end }
}

/** The key that a client of the keyspace sends for the user's key. Returns a new array. */
export function keyspaceKey(mode: KeyspaceMode, id: number, userKey: Uint8Array): Uint8Array {
  checkArgument('mode', mode, keyspaceModeCheck)
  checkArgument('id', id, is.unsigned)
  checkBytes('userKey', userKey)
  return concatBytes(keyspacePrefix(mode, id), userKey)
}

/** A key of API V2, taken apart. */
export interface KeyspaceKey {
  readonly mode: KeyspaceMode
  readonly keyspaceId: number
  /** The key within its keyspace. A view. */
  readonly userKey: Uint8Array
}

/** `undefined`: the key, which must not be encoded, is in no keyspace. */
export function splitKeyspaceKey(key: Uint8Array): KeyspaceKey | undefined {
  checkBytes('key', key)
  if (key.length < keyspacePrefixBytes) return undefined
  const mode = key[0] === modeBytes.raw ? 'raw' : key[0] === modeBytes.txn ? 'txn' : undefined
  if (mode === undefined) return undefined
  const keyspaceId = (key[1]! << 16) | (key[2]! << 8) | key[3]!
  return { mode, keyspaceId, userKey: key.subarray(keyspacePrefixBytes) }
}
