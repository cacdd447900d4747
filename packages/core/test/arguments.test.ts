import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { checkArgument, is } from '../src/arguments.ts'
import { InvalidArgumentError } from '../src/index.ts'

const scanOptions = is.options<{ limit?: number; keys?: Uint8Array[] }>({
  limit: is.integer(1),
  keys: is.arrayOf(is.bytes),
})

describe('checkArgument', () => {
  it.each([undefined, {}, { limit: undefined }, { limit: 1, keys: [Buffer.from('a')] }])('accepts %o', (value) => {
    expect(scanOptions(value)).toBeUndefined()
  })

  it('accepts values from another realm', () => {
    expect(scanOptions(runInNewContext('({ keys: [new Uint8Array(1)] })'))).toBeUndefined()
  })

  it.each([
    [null, 'options must be an object, got null'],
    ['a', 'options must be an object, got "a"'],
    [[], 'options must be an object, got an instance of Array'],
    [new Map(), 'options must be an object, got an instance of Map'],
    [{ limt: 1 }, 'options.limt is not a known property; use one of: limit, keys'],
    [{ toString: 1 }, 'options.toString is not a known property; use one of: limit, keys'],
    [{ limit: Number.NaN }, 'options.limit must be an integer >= 1, got NaN'],
    [{ limit: 1n }, 'options.limit must be an integer >= 1, got 1n'],
    [{ keys: new Array(1) }, 'options.keys[0] must be a Uint8Array, got undefined'],
    [{ keys: [new Uint16Array(1)] }, 'options.keys[0] must be a Uint8Array, got an instance of Uint16Array'],
  ])('rejects %o', (value, message) => {
    const call = () => checkArgument('options', value, scanOptions)
    expect(call).toThrow(InvalidArgumentError)
    expect(call).toThrow(expect.objectContaining({ message, argument: message.split(' ')[0] }))
  })
})

describe.each(['object', 'having'] as const)('is.%s', (kind) => {
  const create = () => is[kind]<{ 'a"b': number; c?: string }>({ 'a"b': is.anyNumber, c: is.optional(is.string) })
  const valid = { 'a"b': 1 }
  const matching = [valid, { ...valid, c: 'x' }, Object.create(valid)]
  const mismatching = [{ ...valid, c: 1 }, {}, null, undefined, 1, [], Object.assign(() => {}, valid)]
  const withSurplus = [{ ...valid, d: 1 }, { ...valid, d: undefined }, Object.assign([], valid)]

  it('accepts only objects with matching properties', () => {
    for (const value of matching) expect(create()(value)).toBeUndefined()
    for (const value of mismatching) expect(create()(value)).toHaveProperty('reason')
  })

  it(`${kind === 'having' ? 'accepts' : 'rejects'} unknown properties and arrays`, () => {
    for (const value of withSurplus) expect(create()(value) === undefined).toBe(kind === 'having')
  })

  it('keeps no state between calls: a used check gives the same results as a new one', () => {
    const values = [...matching, ...mismatching, ...withSurplus]
    const used = create()
    for (const earlier of values) {
      for (const value of values) {
        used(earlier)
        expect(used(value)).toEqual(create()(value))
      }
    }
  })
})
