import { v2 } from '@stratakv/api-v2'
import { compareBytes, concatBytes, emptyBytes } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { migrationTargetRange, toV1Range, toV2Key, toV2Range, v1KeyKindOf, v1KeyOf } from '../src/v1-key.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const encode = v2().encodeRawKey
const version = (key: string) => v2().rawVersions!.versionKey(encode(bytes(key)), 5n)

describe('a key of API V1', () => {
  it('is raw unless it looks like a version of a TiDB key', () => {
    for (const key of ['', 'a', 'm', 'table', 't_000001', 'region:1', 'x', 'x-ray', 'seventeen letters']) {
      expect([key, v1KeyKindOf(bytes(key))]).toEqual([key, 'raw'])
    }
    const row = concatBytes(bytes('t'), Uint8Array.of(0x80), bytes('\0\0\0\0\0\0\x05_r12345678'))
    const meta = concatBytes(bytes('m'), encode(bytes('NextGlobalID')), bytes('\0\0\0\0\0\0\0s'))
    for (const key of [row, meta]) expect(v1KeyKindOf(v2().rawVersions!.versionKey(encode(key), 5n))).toBe('tidb')
    for (const key of ['a', '', 't', 'm-and-more', 'task/1234567890123']) expect(v1KeyKindOf(version(key))).toBe('raw')
    expect(v1KeyKindOf(version('r\x01\0\0key'))).toBe('reserved')
    expect(v1KeyKindOf(concatBytes(version('t'), bytes('x')))).toBe('raw')
  })

  it('is reserved where API V2 has keyspaces with small ids', () => {
    expect(v1KeyKindOf(Uint8Array.of(0x72, 0))).toBe('reserved')
    expect(v1KeyKindOf(Uint8Array.of(0x78, 0, 1, 2, 3))).toBe('reserved')
    expect(v1KeyKindOf(version('r\0\0\0key'))).toBe('reserved')
  })

  it('maps to one API V2 key, preserving order', () => {
    const keys = ['', 'a', 'a\0', 'ab', 'abcdefgh', 'abcdefghi', 'b', '\u{10ffff}'].map(bytes)
    const places = keys.map((key) => encode(toV2Key(key)))
    expect([...places].sort(compareBytes)).toEqual(places)
    for (const [index, key] of keys.entries()) {
      expect(v1KeyOf(toV2Key(key))).toEqual(key)
      expect(compareBytes(places[index]!, migrationTargetRange.start)).toBeGreaterThanOrEqual(0)
      expect(compareBytes(places[index]!, migrationTargetRange.end)).toBeLessThan(0)
    }
    expect(v1KeyOf(bytes('r\0\0\u{1}key'))).toBeUndefined()
  })

  it('is recovered from the boundaries of an API V2 region', () => {
    const range = (start: string, end: string) => ({ start: bytes(start), end: bytes(end) })
    expect(toV1Range(toV2Range(range('b', 'c')))).toEqual(range('b', 'c'))
    expect(toV1Range(toV2Range(range('b', '')))).toEqual(range('b', ''))
    expect(toV1Range({ start: emptyBytes, end: emptyBytes })).toEqual(range('', ''))
    expect(toV1Range({ start: bytes('a plain key'), end: encode(toV2Key(bytes('c'))) })).toEqual(range('', 'c'))
    expect(toV1Range({ start: emptyBytes, end: bytes('a plain key') })).toBeUndefined()
    expect(toV1Range({ start: migrationTargetRange.end, end: emptyBytes })).toBeUndefined()
  })
})
