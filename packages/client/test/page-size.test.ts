import { expect, it } from 'vitest'
import { AdaptivePageSize, splitOversizedRequest } from '../src/adaptive-page-size.ts'
import { ServerError, UndeterminedError } from '../src/errors.ts'

const pairOf = (valueBytes: number) => ({ key: Uint8Array.of(1), value: new Uint8Array(valueBytes) })
const rejection = new ServerError('raw_scan', 'the response is too large')

it('a page has the requested number of pairs while they are small', () => {
  const size = new AdaptivePageSize(512)
  size.observe([pairOf(10), pairOf(20)])
  expect(size.count).toBe(512)
})

it('a page shrinks after large pairs, and grows again after small ones', () => {
  const size = new AdaptivePageSize(512)
  size.observe([pairOf(4 * 1024 * 1024)])
  expect(size.count).toBe(3)
  size.observe([pairOf(40 * 1024 * 1024)])
  expect(size.count).toBe(1)
  size.observe([pairOf(1)])
  expect(size.count).toBe(512)
})

it('a rejected page is retried with an eighth of the pairs, down to one', () => {
  const size = new AdaptivePageSize(512)
  const pdCalls: number[] = []
  do pdCalls.push(size.count)
  while (size.shrinkOnError(rejection, size.count))
  expect(pdCalls).toEqual([512, 64, 8, 1])
})

it('only textual server errors trigger a retry with a smaller page', () => {
  const error = new UndeterminedError('raw_scan', new Error())
  expect(new AdaptivePageSize(512).shrinkOnError(error, 512)).toBe(false)
  expect(splitOversizedRequest(error, [1, 2])).toBeUndefined()
  expect(splitOversizedRequest(rejection, [1])).toBeUndefined()
  expect(splitOversizedRequest(rejection, [1, 2, 3, 4, 5, 6, 7, 8, 9])).toEqual([[1, 2], [3, 4], [5, 6], [7, 8], [9]])
})
