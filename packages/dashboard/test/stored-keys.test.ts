import { describe, expect, it } from 'vitest'
import { keyPath, listPath, parseKeysView } from '../pages/keys/keys-view.ts'
import { formatExpiry, formatPreview, formatValue } from '../pages/keys/value-format.ts'

const view = (values: Record<string, string>) => parseKeysView((name) => values[name])
const queryOf = (values: Record<string, string>) => {
  const request = listPath(view(values))
  return 'path' in request ? Object.fromEntries(new URLSearchParams(request.path.split('?')[1])) : request
}
const stored = (text: string, byte_count = Buffer.byteLength(text)) => ({
  prefix: Buffer.from(text).toString('hex'),
  byte_count,
})

describe('the list of keys', () => {
  it('requests the keys that match the prefix and the bounds', () => {
    expect(queryOf({})).toMatchObject({ mode: 'txn', start: '', end: '' })
    expect(queryOf({ prefix: 'ab' })).toMatchObject({ start: '6162', end: '6163' })
    expect(queryOf({ prefix: 'ab', start: 'abc', end: 'abd' })).toMatchObject({ start: '616263', end: '616264' })
    expect(queryOf({ prefix: 'ab', start: 'a', end: 'b' })).toMatchObject({ start: '6162', end: '6163' })
    expect(queryOf({ prefix: '\\xff' })).toMatchObject({ start: 'FF', end: '' })
    expect(queryOf({ prefix: '["a"]', start: '["a", 1]' })).toMatchObject({ start: '0261001501', end: '026100FF' })
  })

  it('reports an invalid key', () => {
    expect(queryOf({ prefix: '[users]' })).toEqual({ error: expect.stringContaining('needs double quotes') })
    expect(queryOf({ start: '\\q' })).toEqual({ error: expect.stringContaining('\\q') })
    expect(keyPath(view({}), '\\x0', 'key')).toEqual({ error: expect.any(String) })
  })
})

describe('a value', () => {
  it('is shown as text with line breaks and escaped binary bytes', () => {
    expect(formatValue(stored('a\n\\x0a\0'), 'text')).toBe('a\n\\\\x0a\\x00')
  })

  it('is shown as indented JSON, if it is complete and valid', () => {
    expect(formatValue(stored('{"a":[1]}'), 'auto')).toBe('{\n  "a": [\n    1\n  ]\n}')
    expect(formatValue(stored('{'), 'auto')).toBe('{')
    expect(formatValue(stored('{"a":1}', 99), 'auto')).toBe('{"a":1}')
  })

  it('keeps the digits of large JSON numbers, and punctuation in strings', () => {
    expect(formatValue(stored('[12345678901234567891, "a, [b]\\"", {}]'), 'auto')).toBe(
      '[\n  12345678901234567891,\n  "a, [b]\\"",\n  {}\n]',
    )
  })

  it('shows whether it has expired', () => {
    const value = { ...stored('1'), expires_at_ms: 1000 }
    expect([999, 1000].map((nowMs) => formatExpiry(value, nowMs)?.split(' ')[0])).toEqual(['expires', 'expired'])
    expect(formatExpiry(stored('1'))).toBeUndefined()
  })

  it('is shown as a hex dump', () => {
    expect(formatValue(stored('0123456789abcdef!'), 'hex').split('\n')).toEqual([
      '000000  30 31 32 33 34 35 36 37 38 39 61 62 63 64 65 66  0123456789abcdef',
      `000010  21${' '.repeat(45)}  !`,
    ])
  })

  it('is marked when truncated', () => {
    expect(formatPreview(stored('abc', 9))).toBe('abc…')
  })
})
