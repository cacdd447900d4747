import { emptyBytes } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { fromHex, invalidHexError, toHex } from '../src/hex.ts'

describe('toHex', () => {
  it('produces two uppercase digits per byte', () => {
    expect(toHex(Uint8Array.of(0, 0x0f, 0xab, 255))).toBe('000FABFF')
    expect(toHex(emptyBytes)).toBe('')
  })
})

describe('fromHex', () => {
  it('reads both cases', () => {
    expect([...fromHex('000FabFF')]).toEqual([0, 0x0f, 0xab, 255])
    expect(fromHex('')).toEqual(emptyBytes)
  })

  it.each(['0', 'xy', '0x0F', '00 0F', '00\n'])('rejects %j', (text) => {
    expect(() => fromHex(text)).toThrow(expect.objectContaining({ code: 'CORE_INVALID_HEX' }))
  })

  it('rejects non-string JSON values', () => {
    expect(() => fromHex(12 as never)).toThrow(invalidHexError(12))
  })
})
