import { toHex } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import {
  decodeReadAnswer,
  decodeReadQuestion,
  encodeReadAnswer,
  encodeReadQuestion,
} from '../src/wire/read-question-record.ts'

const question = {
  id: 2 ** 50 + 1,
  reads: [
    { readTs: 5n, ranges: [{ start: Uint8Array.of(1), end: Uint8Array.of(2) }] },
    { readTs: 2n ** 63n, ranges: [] },
  ],
}
const answer = { id: 1, refused: [{ position: 1, refusal: Uint8Array.of(7, 8) }] }

describe('the encoding of a ReadIndex context', () => {
  it('round-trips', () => {
    expect(decodeReadQuestion(encodeReadQuestion(question))).toEqual(question)
    expect(decodeReadAnswer(encodeReadAnswer(answer))).toEqual(answer)
    expect(toHex(encodeReadAnswer(answer))).toBe('3FF00000000000006C00000001000000020708')
  })

  it('decodes as a result without rejections when it is echoed unchanged', () => {
    expect(decodeReadAnswer(encodeReadQuestion(question))).toEqual({ id: question.id, refused: [] })
  })

  it('is not decoded if it is truncated or corrupt', () => {
    const whole = encodeReadQuestion({ id: 1, reads: question.reads.slice(0, 1) })
    for (let length = 0; length < whole.length; length++) {
      const decoded = decodeReadQuestion(whole.subarray(0, length))
      expect(decoded?.reads ?? [], `${length} bytes`).toEqual([])
    }
    expect(decodeReadQuestion(whole.fill(0xff, 17))).toBeUndefined()
  })
})
