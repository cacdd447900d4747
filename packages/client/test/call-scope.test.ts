import { noTelemetry, seededRandom } from '@stratakv/core'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { type BackoffKind, backoffConfigs, backoffMs } from '../src/backoff-config.ts'
import { CallScopeFactory, retryPdRequest } from '../src/call-scope.ts'
import { BackoffExhaustedError, CallAbortedError } from '../src/errors.ts'

function start(maxBackoffMs: number) {
  const clock = simulatedClock()
  const random = seededRandom(1)
  const observed: [number, string | undefined][] = []
  const telemetry = {
    ...noTelemetry(),
    histogram: () => ({ observe: (value: number, type?: string) => void observed.push([value, type]) }),
  }
  const scopes = new CallScopeFactory({ clock, random, telemetry })
  return { clock, observed, scopes, scope: scopes.open({ maxBackoffMs }) }
}

it('allows any number of calls to share a signal without a listener leak warning', async () => {
  const { signal } = new AbortController()
  const scopes = new CallScopeFactory({ clock: simulatedClock(), random: seededRandom(1), telemetry: noTelemetry() })
  const warnings: Error[] = []
  const keep = (warning: Error) => warnings.push(warning)
  process.on('warning', keep)
  scopes.open({ maxBackoffMs: 1, signal })
  for (let call = 0; call < 20; call++) signal.addEventListener('abort', () => call)
  await flushPromises()
  process.off('warning', keep)
  expect(warnings).toEqual([])
})

function failure(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  )
}

describe('backoff curves', () => {
  it('double up to their cap', () => {
    const waits = Array.from({ length: 10 }, (_, count) =>
      backoffMs(backoffConfigs['region-miss'], count, seededRandom(1)),
    )
    expect(waits).toEqual([2, 4, 8, 16, 32, 64, 128, 256, 500, 500])
  })

  it('with jitter vary between half and all of the base value', () => {
    for (const [kind, curve] of Object.entries(backoffConfigs)) {
      if (curve.jitter === 'none') continue
      const random = seededRandom(7)
      for (let count = 0; count < 20; count++) {
        const fullMs = Math.min(curve.capMs, curve.baseMs * 2 ** count)
        const waits = Array.from({ length: 50 }, () => backoffMs(curve, count, random))
        expect(Math.min(...waits), kind).toBeGreaterThanOrEqual(fullMs / 2)
        expect(Math.max(...waits), kind).toBeLessThanOrEqual(fullMs)
        expect(new Set(waits).size, kind).toBeGreaterThan(1)
      }
    }
  })
})

describe('call scope', () => {
  it('counts backoffs per kind, against one shared budget', async () => {
    const { clock, observed, scope } = start(25)
    const kinds: BackoffKind[] = ['region-miss', 'stale-command', 'region-miss', 'region-miss', 'region-miss']
    for (const kind of kinds) await clock.settle(scope.backoff(kind, new Error(kind)), 100)
    // The last backoff is capped at the remaining budget.
    expect(observed).toEqual([
      [0.002, 'region-miss'],
      [0.002, 'stale-command'],
      [0.004, 'region-miss'],
      [0.008, 'region-miss'],
      [0.009, 'region-miss'],
    ])
    expect(clock.now()).toBe(25)
    const last = new Error('last')
    const error = (await failure(scope.backoff('region-miss', last))) as BackoffExhaustedError
    expect(error).toBeInstanceOf(BackoffExhaustedError)
    expect([...error.backoffCounts]).toEqual([
      ['region-miss', 4],
      ['stale-command', 1],
    ])
    expect(error.history.map(({ kind, waitMs }) => [kind, waitMs])[1]).toEqual(['stale-command', 2])
    expect(error.cause).toBe(last)
    expect(error.message).toBe(
      'retries exhausted after 25 ms of backoff (region-miss 4x, stale-command 1x); last error: last',
    )
  })

  it('backs off for as long as a store requests, plus jitter', async () => {
    const { clock, observed, scope } = start(20_000)
    for (let count = 0; count < 20; count++) {
      await clock.settle(scope.backoff('server-busy', new Error('busy'), 300), 1000)
    }
    const waits = observed.map(([seconds]) => seconds * 1000)
    expect(Math.min(...waits)).toBeGreaterThanOrEqual(300)
    expect(Math.max(...waits)).toBeLessThanOrEqual(375)
    expect(new Set(waits).size).toBeGreaterThan(5)
  })

  it('fails immediately if a store requests a backoff that exceeds the remaining budget', async () => {
    const { clock, scope } = start(1000)
    await clock.settle(scope.backoff('server-busy', new Error('busy'), 700), 1000)
    const busy = new Error('still busy')
    const error = (await failure(scope.backoff('server-busy', busy, 700))) as BackoffExhaustedError
    expect(error).toBeInstanceOf(BackoffExhaustedError)
    expect(error.cause).toBe(busy)
    expect(error.message).toBe(
      'retries exhausted (server-busy 1x): the store requested a backoff of 700 ms, which exceeds what remains of the 1000 ms backoff budget; last error: still busy',
    )
    expect(clock.now()).toBeLessThan(1000)
    clock.assertIdle()
  })

  it('forks child scopes that back off independently but report undetermined attempts', async () => {
    const { clock, scope } = start(10)
    await clock.settle(scope.backoff('region-miss', new Error('a')), 100)
    const [left, right] = [scope.fork(), scope.fork()]
    for (const part of [left, right]) {
      await clock.settle(part.backoff('region-miss', new Error('b')), 100)
      await clock.settle(part.backoff('region-miss', new Error('c')), 100)
      expect(await failure(part.backoff('region-miss', new Error('d')))).toBeInstanceOf(BackoffExhaustedError)
    }
    expect(clock.now()).toBe(2 + 2 * 8)
    await clock.settle(scope.backoff('region-miss', new Error('e')), 100)
    left.recordUndetermined()
    expect([left, right, scope].map((one) => one.undeterminedCount)).toEqual([1, 0, 1])
  })
  it('counts time spent waiting for PD against the budget', async () => {
    const { clock, scope } = start(20_000)
    // The PD client retries internally for 10 s before it fails.
    const request = () =>
      new Promise<never>((_, reject) => clock.after(10_000, () => reject(new Error('PD is unreachable'))))
    const pending = failure(retryPdRequest(scope, request, (cause) => new Error('no timestamp', { cause })))
    expect(await clock.settle(pending, 20_000)).toBeInstanceOf(BackoffExhaustedError)
    expect(clock.now()).toBe(20_000)
  })

  it('stops waiting for PD when the signal is aborted', async () => {
    const { scopes } = start(0)
    const caller = new AbortController()
    const scope = scopes.open({ maxBackoffMs: 20_000, signal: caller.signal })
    const pending = failure(scope.withinBudget(new Promise(() => {})))
    caller.abort()
    expect(await pending).toBeInstanceOf(CallAbortedError)
  })
})
