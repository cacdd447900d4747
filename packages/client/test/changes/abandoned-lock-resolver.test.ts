import { emptyBytes, type Timestamp } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { AbandonedLockResolver, maxStalledMs, type ResolveLocks } from '../../src/changes/abandoned-lock-resolver.ts'
import { changeSources } from '../../src/changes/change-source.ts'
import type { Span } from '../../src/changes/span.ts'
import { BackoffExhaustedError, RequestRejectedError, ServerError } from '../../src/index.ts'

const everything = { start: emptyBytes, end: emptyBytes }
const source = changeSources(everything, 'txn', 0)[0]!

describe('locks that stall a change feed', () => {
  const clock = simulatedClock()
  let span: Span
  let searches: { readonly upTo: Timestamp; readonly range: unknown }[]
  let failure: Error | undefined
  let failed: unknown

  beforeEach(() => {
    span = { source, keys: source.encodedRange, resolvedTs: 10n, scope: undefined }
    searches = []
    failure = undefined
    failed = undefined
  })

  function watch() {
    const stop = new AbortController()
    const resolveLocks: ResolveLocks = async (upTo, range) => {
      searches.push({ upTo, range })
      if (failure !== undefined) throw failure
    }
    const onFailed = (error: unknown) => {
      failed = error
    }
    const locks = new AbandonedLockResolver({
      clock,
      resolveLocks,
      signal: stop.signal,
      slowestSpans: () => [span],
      onFailed,
    })
    return () => {
      stop.abort()
      locks.close()
      clock.assertIdle()
    }
  }

  it('are resolved, by user key range, when a region stops advancing', async () => {
    const end = watch()
    await clock.advance(2 * maxStalledMs)
    expect(searches).toEqual([{ upTo: 11n, range: everything }])
    end()
  })

  it('are not resolved while the feed advances', async () => {
    const end = watch()
    for (let round = 0; round < 5; round++) {
      span.resolvedTs++
      await clock.advance(maxStalledMs)
    }
    expect(searches).toEqual([])
    end()
  })

  it.each([
    ['the region was unavailable', new BackoffExhaustedError(1, new Map(), [], new Error('no leader'))],
    ['the caller may only read', new RequestRejectedError('access-control', 'permission denied')],
  ])('are resolved again later if %s', async (_, error) => {
    failure = error
    const end = watch()
    await clock.advance(4 * maxStalledMs)
    expect(searches).toHaveLength(3)
    expect(failed).toBeUndefined()
    end()
  })

  it('end the iteration on a non-retryable error', async () => {
    failure = new ServerError('kv_scan_lock', 'no')
    const end = watch()
    await clock.advance(4 * maxStalledMs)
    expect(failed).toBe(failure)
    end()
  })
})
