import { expect, it } from 'vitest'
import { describeError } from '../src/describe-error.ts'

const refused = (address: string) => Object.assign(new Error(`connect ${address}`), { code: 'ECONNREFUSED' })
const revoked = Proxy.revocable({}, {})
revoked.revoke()

it.each([
  ['a string', 'faulty', 'faulty'],
  ['undefined', undefined, 'undefined'],
  ['a plain object', { status: 429 }, '{ status: 429 }'],
  ['a revoked proxy', revoked.proxy, expect.stringMatching(/revoked|cannot be read/i)],
  ['an odd code', Object.assign(new Error('faulty'), { code: Symbol('odd') }), 'Error [Symbol(odd)]: faulty'],
  [
    'a request as the cause',
    new Error('denied', { cause: { headers: { token: 'secret' } } }),
    'Error: denied\nCaused by: { headers: [Object] }',
  ],
  ['an error with credentials', Object.assign(new Error('denied'), { token: 'secret' }), 'Error: denied'],
  [
    'nested errors',
    new TypeError('fetch failed', { cause: new AggregateError([refused('a'), refused('b')]) }),
    [
      'TypeError: fetch failed',
      'Caused by: AggregateError',
      'Caused by: Error [ECONNREFUSED]: connect a',
      'Caused by: Error [ECONNREFUSED]: connect b',
    ].join('\n'),
  ],
])('describes %s', (_, thrown, expected) => {
  expect(describeError(thrown, { includesStacks: false })).toEqual(expected)
})

it('keeps the stack and the cause of an error with a long message, and ends at a cycle', () => {
  const cause = new Error('the cause')
  const error = new Error('x'.repeat(1_000_000), { cause })
  cause.cause = error

  const text = describeError(error)
  expect(text).toMatch(/^Error: x+\n +at .*describe-error\.test/)
  expect(text.match(/Caused by: .*/g)).toEqual(['Caused by: Error: the cause'])
  expect(text.length).toBeLessThan(4100)
})
