import { composeTimestamp } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { describe, expect, it } from 'vitest'
import { keyspaceKey } from '../src/keyspace.ts'
import { v1Ttl } from '../src/v1-ttl.ts'
import { v2 } from '../src/v2.ts'

/** Formats bytes as lowercase hex. */
const hexOf = (bytes: Uint8Array) => toHex(bytes).toLowerCase()
const hex = (text: string) => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'))
const ascii = (text: string) => new TextEncoder().encode(text)
const zeros = (count: number) => '00'.repeat(count)
const now = 1_700_000_000

describe('the bytes that TiKV stores', () => {
  const version = v2()
  const versions = version.rawVersions!

  // A key is stored in groups of eight bytes, each followed by 0xff minus its padding. The timestamp is inverted.
  it.each([
    ['a mode alone', ascii('r'), 2n, `72${zeros(7)}f8 ${'ff'.repeat(7)}fd`],
    ['two groups', ascii('r234567890'), 3n, `7232333435363738ff 3930${zeros(6)}f9 ${'ff'.repeat(7)}fc`],
    ['a logical part', ascii('r'), composeTimestamp(400, 5), `72${zeros(7)}f8 fffffffff9bffffa`],
  ])('a key of V2 with its timestamp: %s', (_name, key, timestamp, stored) => {
    expect(hexOf(versions.versionKey(version.encodeRawKey(key), timestamp))).toBe(stored.replaceAll(' ', ''))
  })

  it.each([
    ['k1', '720000006b310000fd'],
    ['key1', `720000006b657931ff${zeros(8)}f7`],
  ])('the key %s in keyspace 0', (key, stored) => {
    expect(hexOf(version.encodeRawKey(keyspaceKey('raw', 0, ascii(key))))).toBe(stored)
  })

  it('values of V2', () => {
    // The value, its expiry if it has one, and a byte of flags: 1 for an expiry, 2 for a tombstone.
    const [noExpiry, expiry] = [0, 2]
    expect(hexOf(version.encodeRawValue(ascii(''), noExpiry))).toBe('00')
    expect(hexOf(version.encodeRawValue(ascii('a'), noExpiry))).toBe('6100')
    expect(hexOf(version.encodeRawValue(ascii('a'), expiry))).toBe(`61${zeros(7)}0201`)
    expect(hexOf(versions.tombstone)).toBe('02')
    expect(version.decodeRawValue(hex(`${zeros(7)}02 03`), expiry - 1), 'an unexpired tombstone').toBe(undefined)
  })

  it('values of V1TTL', () => {
    // The value, and always eight bytes of expiry.
    expect(hexOf(v1Ttl().encodeRawValue(ascii('a'), 2))).toBe(`61${zeros(7)}02`)
    expect(v1Ttl().decodeRawValue(hex(`61 ${zeros(8)}`), now)?.expiresAtUnixSeconds).toBe(0)
  })

  it('an explicit expiry of 0 is expired in V2, and means no TTL in V1TTL', () => {
    expect(version.decodeRawValue(hex(`61 ${zeros(8)} 01`), now)).toBe(undefined)
    expect(v1Ttl().decodeRawValue(hex(`61 ${zeros(8)}`), now)?.value).toEqual(ascii('a'))
  })

  it.each(['', '01', '0102030405060701', '04', '80'])('rejects the corrupt V2 value "%s"', (stored) => {
    expect(() => version.decodeRawValue(hex(stored), now)).toThrow(
      expect.objectContaining({ code: 'STORAGE_MALFORMED_RAW_DATA' }),
    )
  })

  it('rejects a V1TTL value that is too short for its expiry', () => {
    expect(() => v1Ttl().decodeRawValue(hex(zeros(7)), now)).toThrow(
      expect.objectContaining({ code: 'STORAGE_MALFORMED_RAW_DATA' }),
    )
  })

  it('rejects keys that are not encoded', () => {
    expect(() => version.decodeRawKey(ascii('readme'))).toThrow(
      expect.objectContaining({ code: 'STORAGE_MALFORMED_RAW_DATA' }),
    )
    expect(() => version.decodeRawKey(hex(`72${zeros(7)}f8 00`))).toThrow(/trailing bytes/)
    expect(() => versions.splitVersionKey(hex('72'))).toThrow(
      expect.objectContaining({ code: 'STORAGE_MALFORMED_RAW_DATA' }),
    )
  })

  it('rejects the timestamp 0', () => {
    expect(() => versions.versionKey(version.encodeRawKey(ascii('r')), 0n)).toThrow(/non-zero timestamp/)
  })

  it('clamps an expiry to 64 bits', () => {
    const stored = v1Ttl().encodeRawValue(ascii(''), 2 ** 70)
    expect(hexOf(stored)).toBe('ff'.repeat(8))
    const { expiresAtUnixSeconds } = v1Ttl().decodeRawValue(stored, now)!
    expect(hexOf(v1Ttl().encodeRawValue(ascii(''), expiresAtUnixSeconds)), 'after a round trip').toBe('ff'.repeat(8))
  })
})
