// @module-tag slow
import { open } from '@stratakv/kv'
import { afterEach, expect, it, vi } from 'vitest'
import { temporaryDirectory } from './support/opener.ts'

afterEach(() => void vi.useRealTimers())

it.each([
  ['in memory', 'before', undefined],
  ['in memory', 'after', '2001-01-01'],
  ['on disk', 'before', '2001-01-01'],
  ['on disk', 'after', '2100-01-01'],
])('expires a key exactly by a fake Date: %s, faked %s open, at %s', async (where, when, date) => {
  // A jump into the future causes a warning.
  using _ = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const fake = () => vi.useFakeTimers({ now: new Date(date ?? Date.now()) })
  if (when === 'before') fake()
  await using db = await open(where === 'in memory' ? ':memory:' : temporaryDirectory())
  if (when === 'after') fake()
  for (let round = 0; round < 3; round++) {
    await db.set(['session'], 1, { ttlMs: 1000 })
    vi.advanceTimersByTime(999)
    expect(await db.get(['session'])).toBe(1)
    vi.advanceTimersByTime(1)
    expect(await db.get(['session'])).toBeUndefined()
  }
  expect(vi.getTimerCount()).toBe(0)
})
