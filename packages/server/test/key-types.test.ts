import { keyTypes } from '@stratakv/server'
import * as v from 'valibot'
import { expect, it } from 'vitest'

it.each<[string, () => unknown]>([
  [
    'options.secret',
    () => keyTypes.schema(v.string(), { default: '', doc: 'A.', expected: 'a', secret: true } as never),
  ],
  ['range.maximum', () => keyTypes.size('1B', { min: '1B', maximum: '2B' } as never, 'A.')],
  ['range.minimum', () => keyTypes.integer(1, { minimum: 1, max: 2 } as never, 'A.')],
  ['options.ifEmpty', () => keyTypes.optionalPath('', 'A.', { ifEmpty: 'off' } as never)],
  ['optional.ifEmpty', () => keyTypes.address('', 'A.', { ifEmpty: 'off' } as never)],
])('a config key with the misspelled %s is rejected', (path, define) => {
  expect(define).toThrow(`${path} is not a known property`)
})
