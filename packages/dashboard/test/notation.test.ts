// @module-tag slow
import { fromHex, toHex } from '@stratakv/core/internal'
import { encodeKey, encodeRecord } from '@stratakv/kv/internal/format'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { formatKey, formatLockedKey, formatValue, parseKey, parseValue, toRecord } from '../src/internal.ts'

const bytesOf = (text: string) => new TextEncoder().encode(text)
const invisible = /[\p{C}\p{Zl}\p{Zp}]/u
/** Random bytes rarely contain the characters that the notation gives a meaning. */
const tricky = fc
  .array(fc.constantFrom(...'"""\\\\[],1nx0aq\n\0\x02\x14\x15é\u202e'), { maxLength: 7 })
  .map((characters) => characters.join(''))
const anyBytes = fc.oneof(
  fc.uint8Array(),
  tricky.map(bytesOf),
  tricky.map((text) => bytesOf(`"${text}"`)),
)
const options = { numRuns: 2000 }

describe('a key', () => {
  it.each([
    ['["users",42]', '02757365727300152A'],
    ['[-1,true,0x00ff]', '13FE270100FFFF00'],
    ['["a\\u0000\\u202e"]', '026100FFE280AE00'],
    ['[1.0,9007199254740993]', '21BFF00000000000001B20000000000001'],
    ['users/42', '75736572732F3432'],
    ['\\x5b1]', '5B315D'],
    ['!users!42', '217573657273213432'],
    // An unterminated string, and the integer 1 with a leading zero.
    ['\\x02a', '0261'],
    ['\\x16\\x00\\x01', '160001'],
  ])('%s is the bytes %s', (text, hex) => {
    expect([formatKey(fromHex(hex)), toHex(parseKey(text))]).toEqual([text, hex])
  })

  it('is shown as a tuple if @stratakv/kv wrote it', async () => {
    const part = fc.oneof(
      tricky,
      fc.maxSafeInteger(),
      fc.record({ double: fc.double({ noNaN: true }) }, { noNullPrototype: true }),
      fc.bigInt(),
      fc.boolean(),
      fc.uint8Array(),
    )
    await fc.assert(
      fc.property(fc.array(part), (parts) => {
        const key = encodeKey(['table', ...parts])
        expect(formatKey(key)).toMatch(/^\["table"/)
        expect(toHex(parseKey(formatKey(key)))).toBe(toHex(key))
        expect(formatKey(key)).not.toMatch(invisible)
      }),
    )
  })

  it('is parsed back to the same bytes', async () => {
    await fc.assert(
      fc.property(anyBytes, (key) => toHex(parseKey(formatKey(key))) === toHex(key)),
      options,
    )
  })

  it.each(['[', '["a"', '["a",]', '[,]', '["a" 1]', '["a"]b', '[a]', '[0x0]', '[{}]', '[NaN]'])(
    '%s is rejected',
    (text) => {
      expect(() => parseKey(text)).toThrow('invalid tuple key')
    },
  )

  it('of a lock is shown without the prefix of the default keyspace', () => {
    expect(formatLockedKey('x\\x00\\x00\\x00\\x02a\\x00')).toBe('["a"]')
  })
})

describe('a value', () => {
  it('is shown unchanged if it is JSON, and escaped otherwise', () => {
    const shown = ['{"a":"b\\n\\\\"}', 'a\\b\n', '"\\q"', '"\\\0"'].map((text) => formatValue(bytesOf(text)))
    expect(shown).toEqual(['{"a":"b\\n\\\\"}', 'a\\\\b\\x0a', '\\x22\\\\q"', '"\\\\\\x00"'])
  })

  it('is parsed back to the same bytes', async () => {
    await fc.assert(
      fc.property(anyBytes, fc.boolean(), (value, keepsLineBreaks) => {
        const text = formatValue(value, keepsLineBreaks)
        return toHex(parseValue(text)) === toHex(value) && (keepsLineBreaks || !invisible.test(text))
      }),
      options,
    )
  })

  it('has a record header only under a tuple key', () => {
    const stored = encodeRecord({ version: 7n, payload: bytesOf('1'), expiresAtMs: 5 })
    expect(toRecord(encodeKey(['a']), stored)).toEqual({ value: Buffer.from('1'), expiresAtMs: 5 })
    expect(toRecord(bytesOf('a'), stored)).toEqual({ value: stored })
  })
})
