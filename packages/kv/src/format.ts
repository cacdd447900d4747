/**
 * The stored form of keys and values, for tools that read them with a TiKV client. It needs Node's `Buffer`, and loads
 * neither the client nor the server. See FORMAT.md.
 *
 * @packageDocumentation
 */
export { DecodeError } from './errors.ts'
export { expiryIndexEntry } from './expiry.ts'
export { decodeKey, encodeKey, type Key, type KeyPart } from './key.ts'
export { decodeRecord, encodeRecord, type ValueRecord } from './record.ts'
