import { randomBelow, seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { fromEscapedText, toEscapedText } from '../src/escaped-text.ts'
import { fromHex } from '../src/hex.ts'

const utf8 = (text: string) => new TextEncoder().encode(text)

describe('toEscapedText', () => {
  it.each([
    ['users/17', 'users/17'],
    ['Zürich 東京 🗼', 'Zürich 東京 🗼'],
    ['<b onclick="x">', '<b onclick="x">'],
    ['C:\\temp', 'C:\\\\temp'],
    ['a\nb\0', 'a\\x0ab\\x00'],
    // Would reverse the direction of the following text.
    ['a\u202eb', 'a\\xe2\\x80\\xaeb'],
  ])('shows %j as %s', (text, formatted) => {
    expect(toEscapedText(utf8(text))).toBe(formatted)
  })

  it.each([
    ['61ff62', 'a\\xffb'],
    // A truncated multi-byte sequence.
    ['61e69d', 'a\\xe6\\x9d'],
    ['c080', '\\xc0\\x80'],
    ['eda080', '\\xed\\xa0\\x80'],
    // A replacement character that really is in the key.
    ['efbfbd', '\ufffd'],
    ['efbbbf61', '\\xef\\xbb\\xbfa'],
  ])('formats the bytes %s as %s', (hex, formatted) => {
    expect(toEscapedText(fromHex(hex))).toBe(formatted)
  })
})

describe('fromEscapedText', () => {
  it('round-trips every key', () => {
    const random = seededRandom(7)
    for (let round = 0; round < 500; round++) {
      const bytes = Uint8Array.from({ length: round % 23 }, () => randomBelow(random, 256))
      expect(fromEscapedText(toEscapedText(bytes))).toEqual(bytes)
    }
  })

  it.each(['a\\', '\\n', '\\x4', '\\xzz'])('rejects %s', (text) => {
    expect(() => fromEscapedText(text)).toThrow(expect.objectContaining({ code: 'CORE_INVALID_ESCAPE' }))
  })
})
