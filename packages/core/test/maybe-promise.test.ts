import { chain, isPromise } from '@stratakv/core'
import { describe, expect, it, vi } from 'vitest'
import { withCatch, withFinally } from '../src/maybe-promise.ts'

describe('chain', () => {
  it('runs synchronously for a plain value', () => {
    let applied = false
    const result = chain(2, (value) => {
      applied = true
      return value * 3
    })
    expect(applied).toBe(true)
    expect(result).toBe(6)
  })

  it('waits for a promise', async () => {
    const result = chain(Promise.resolve(2), (value) => value * 3)
    expect(isPromise(result)).toBe(true)
    expect(await result).toBe(6)
  })

  it('returns the result of the next step, value or promise', async () => {
    expect(isPromise(chain(1, async (value) => value))).toBe(true)
    expect(await chain(Promise.resolve(1), async (value) => value + 1)).toBe(2)
  })

  it('throws when synchronous, and rejects when asynchronous', async () => {
    const fail = () => {
      throw new RangeError('no')
    }
    expect(() => chain(1, fail)).toThrow(RangeError)
    await expect(chain(Promise.resolve(1), fail)).rejects.toBeInstanceOf(RangeError)
    let ran = false
    const failed = chain(Promise.reject(new RangeError('earlier')), () => {
      ran = true
    })
    await expect(failed).rejects.toBeInstanceOf(RangeError)
    expect(ran).toBe(false)
  })
})

describe('isPromise', () => {
  it('detects thenables', () => {
    for (const value of [0, '', null, undefined, {}, new Uint8Array(1), () => 1]) expect(isPromise(value)).toBe(false)
    expect(isPromise(Promise.resolve())).toBe(true)
    class Eventual extends Promise<number> {}
    expect(isPromise(Eventual.resolve(1))).toBe(true)
    // biome-ignore lint/suspicious/noThenProperty: anything with a `then` can be awaited, not only a promise
    expect(isPromise({ then() {} })).toBe(true)
  })
})

const fail = (): never => {
  throw new Error('failed')
}

describe('withCatch', () => {
  it('handles an error that is thrown or rejected, and stays synchronous if it can', async () => {
    expect(withCatch(() => 'value', String)).toBe('value')
    expect(withCatch(fail, String)).toBe('Error: failed')
    expect(await withCatch(async () => fail(), String)).toBe('Error: failed')
  })
})

describe('withFinally', () => {
  it('cleans up once, after the outcome is known', async () => {
    const cleanUp = vi.fn()
    const countCleanUps = () => cleanUp.mock.calls.length
    expect(withFinally(countCleanUps, cleanUp), 'clean-ups before the action has returned').toBe(0)
    expect(cleanUp).toHaveBeenCalledOnce()

    cleanUp.mockClear()
    expect(() => withFinally(fail, cleanUp)).toThrow('failed')
    expect(cleanUp).toHaveBeenCalledOnce()

    cleanUp.mockClear()
    const rejected = withFinally(async () => fail(), cleanUp)
    expect(cleanUp).not.toHaveBeenCalled()
    await expect(rejected).rejects.toThrow('failed')
    expect(cleanUp).toHaveBeenCalledOnce()
  })
})
