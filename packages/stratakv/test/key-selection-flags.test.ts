import { emptyBytes } from '@stratakv/core'
import { expect, it } from 'vitest'
import { toKeySelection } from '../src/key-selection-flags.ts'

it.each([
  [{}, undefined],
  [{ start: '01' }, { start: Uint8Array.of(1), end: emptyBytes }],
  [{ end: '02' }, { start: emptyBytes, end: Uint8Array.of(2) }],
  [
    { start: '01', end: '02' },
    { start: Uint8Array.of(1), end: Uint8Array.of(2) },
  ],
])('limits a backup or a restore by each bound that is given: %j', (flags, range) => {
  expect(toKeySelection(flags).range).toEqual(range)
})

it.each([{ start: '' }, { end: '' }, { start: 'user' }])('rejects a bound that is empty or not hex: %j', (flags) => {
  expect(() => toKeySelection(flags)).toThrow(expect.objectContaining({ code: 'STRATAKV_FLAG_VALUE' }))
})
