import { toHex } from '@stratakv/core/internal'
import { describe, expect, it } from 'vitest'
import {
  decodeReadIndexContext,
  decodeReadIndexResult,
  encodeReadIndexContext,
  encodeReadIndexResult,
} from '../src/wire/read-index-context.ts'

const context = {
  id: 2 ** 50 + 1,
  reads: [
    { readTs: 5n, ranges: [{ start: Uint8Array.of(1), end: Uint8Array.of(2) }] },
    { readTs: 2n ** 63n, ranges: [] },
  ],
}
const response = { id: 1, rejected: [{ position: 1, rejection: Uint8Array.of(7, 8) }] }

describe('the encoding of a ReadIndex context', () => {
  it('round-trips', () => {
    expect(decodeReadIndexContext(encodeReadIndexContext(context))).toEqual(context)
    expect(decodeReadIndexResult(encodeReadIndexResult(response))).toEqual(response)
    expect(toHex(encodeReadIndexResult(response))).toBe('3FF00000000000006C00000001000000020708')
  })

  it('decodes as a result without rejections when it is echoed unchanged', () => {
    expect(decodeReadIndexResult(encodeReadIndexContext(context))).toEqual({ id: context.id, rejected: [] })
  })

  it('is not decoded if it is truncated or corrupt', () => {
    const whole = encodeReadIndexContext({ id: 1, reads: context.reads.slice(0, 1) })
    for (let length = 0; length < whole.length; length++) {
      const decoded = decodeReadIndexContext(whole.subarray(0, length))
      expect(decoded?.reads ?? [], `${length} bytes`).toEqual([])
    }
    expect(decodeReadIndexContext(whole.fill(0xff, 17))).toBeUndefined()
  })
})
