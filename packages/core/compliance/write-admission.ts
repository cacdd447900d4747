import type { Instant } from '../src/clock.ts'
import type { AdmissionRequest, WriteAdmission } from '../src/write-admission.ts'
import type { TestApi } from './test-api.ts'

type ChargeResult = Awaited<ReturnType<WriteAdmission['charge']>>

/** Maximum time that `charge` may block. The command holds its latches meanwhile. */
const maxChargeWaitMs = 10_000

const request: AdmissionRequest = {
  requestSource: 'compliance',
  writeBytes: 100,
  firstKey: Uint8Array.of(0x6b),
  isHighPriority: false,
}

/** Simulates a compaction backlog, for an implementation that throttles writes. */
export interface AdmissionPressure {
  /** Raises the backlog until `charge` blocks. */
  raise(): void | Promise<void>
  /** Clears the backlog, so that blocked `charge` calls proceed. */
  relieve(): void | Promise<void>
  /** Raises the backlog until `admit` rejects commands. Omit if it never does. */
  overload?(): void | Promise<void>
}

/** The {@link WriteAdmission} under test, and its clock. The engine starts without a backlog. */
export interface WriteAdmissionFixture {
  readonly admission: WriteAdmission
  now(): Instant
  /** Advances time by `ms`, and resolves once all timers due by then have fired. */
  advance(ms: number): Promise<void>
  /** Omit if the implementation never throttles writes. */
  readonly pressure?: AdmissionPressure
}

/** Tells `writeAdmissionCompliance` how to create the implementation under test. */
export interface WriteAdmissionComplianceOptions {
  /** Called once for each test. */
  create(): WriteAdmissionFixture | Promise<WriteAdmissionFixture>
}

/** Compliance suite for {@link WriteAdmission}. */
export function writeAdmissionCompliance(t: TestApi, options: WriteAdmissionComplianceOptions): void {
  const { describe, it, expect } = t

  function expectRetryTime(result: 'admitted' | ChargeResult | undefined): void {
    if (typeof result !== 'object') return
    const { retryAfterMs } = result
    expect(Number.isFinite(retryAfterMs) && retryAfterMs >= 0).toBe(true)
  }

  /** Tracks a `charge` call without awaiting it. `result` is set once the call completes. */
  function trackResult(charge: ReturnType<WriteAdmission['charge']>): { result: ChargeResult | undefined } {
    const state: { result: ChargeResult | undefined } = { result: undefined }
    Promise.resolve(charge).then((result) => {
      state.result = result
    })
    return state
  }

  describe('write admission compliance', () => {
    it('admits writes while the engine has no backlog', async () => {
      const { admission, now, advance } = await options.create()
      for (const writeBytes of [0, 1, 4_096, 100_000]) {
        expect(admission.admit(request)).toBe('admitted')
        const result = admission.charge(writeBytes, now() + 10_000, 'normal')
        await advance(0)
        expect(await result).toBe('charged')
      }
    })

    it('admits writes of either priority, with any key or none, and does not modify the key', async () => {
      const { admission } = await options.create()
      for (const isHighPriority of [false, true]) {
        for (const bytes of [undefined, [], [0xff, 0, 0x2f]]) {
          const firstKey = bytes && Uint8Array.from(bytes)
          expect(admission.admit({ requestSource: '', writeBytes: 0, firstKey, isHighPriority })).toBe('admitted')
          expect(firstKey && [...firstKey]).toEqual(bytes)
        }
      }
    })

    it('keeps admitting writes after repeated charges and refunds', async () => {
      const { admission, now } = await options.create()
      for (let write = 0; write < 100; write++) {
        expect(await admission.charge(10_000, now() + 10_000, 'normal')).toBe('charged')
        admission.refund(10_000)
      }
      admission.refund(0)
      expect(admission.admit(request)).toBe('admitted')
    })

    it('charges concurrent writes immediately, in call order', async () => {
      const { admission, now, advance } = await options.create()
      const order: number[] = []
      const charges = Array.from({ length: 20 }, async (_, index) => {
        const result = await admission.charge(100, now() + 10_000, 'normal')
        order.push(index)
        return result
      })
      await advance(10)
      expect(new Set(await Promise.all(charges))).toEqual(new Set(['charged']))
      expect(order).toEqual(Array.from({ length: 20 }, (_, index) => index))
    })

    it('delays a charge until the backlog has cleared', async () => {
      const { admission, now, advance, pressure } = await options.create()
      if (pressure === undefined) return
      await pressure.raise()
      const charge = trackResult(admission.charge(4_096, now() + 3_600_000, 'normal'))
      await advance(5)
      expect(charge.result).toBe(undefined)
      await pressure.relieve()
      await advance(60_000)
      expect(charge.result).toBe('charged')
    })

    it('charges nothing when the wait reaches the deadline', async () => {
      const { admission, now, advance, pressure } = await options.create()
      if (pressure === undefined) return
      await pressure.raise()
      const deadline = now() + 40
      const charge = trackResult(admission.charge(4_096, deadline, 'normal'))
      await advance(39)
      // The call may give up before the deadline if it knows that the wait would be too long, but it must not succeed.
      expect(charge.result === 'charged').toBe(false)
      await advance(2)
      expect(charge.result === 'charged').toBe(false)
      expect(charge.result === undefined).toBe(false)
      expect((await admission.charge(4_096, now() - 1, 'normal')) === 'charged').toBe(false)
      // Nothing was charged, so there is nothing to refund, and the next write proceeds once the backlog has cleared.
      await pressure.relieve()
      await advance(60_000)
      const later = admission.charge(4_096, now() + 3_600_000, 'normal')
      await advance(60_000)
      expect(await later).toBe('charged')
    })

    it('lets a write that releases locks bypass waiting writes, regardless of the backlog', async () => {
      const { admission, now, advance, pressure } = await options.create()
      await pressure?.raise()
      const waiting = trackResult(admission.charge(4_096, now() + 3_600_000, 'normal'))
      const release = trackResult(admission.charge(4_096, now() + 10_000, 'release'))
      await advance(0)
      expect(release.result).toBe('charged')
      if (pressure !== undefined) expect(waiting.result).toBe(undefined)
      await pressure?.overload?.()
      const another = trackResult(admission.charge(4_096, now() + 10_000, 'release'))
      await advance(0)
      expect(another.result).toBe('charged')
    })

    it('does not hold latches for long, even if the backlog persists', async () => {
      const { admission, now, advance, pressure } = await options.create()
      if (pressure === undefined) return
      await pressure.raise()
      await pressure.overload?.()
      const charges = Array.from({ length: 3 }, () => trackResult(admission.charge(4_096, now() + 3_600_000, 'normal')))
      await advance(maxChargeWaitMs)
      for (const { result } of charges) {
        expect(result === undefined).toBe(false)
        expect(result === 'deadline').toBe(false)
        expectRetryTime(result)
      }
      await pressure.relieve()
      await advance(60_000)
      const later = trackResult(admission.charge(4_096, now() + 3_600_000, 'normal'))
      await advance(maxChargeWaitMs)
      expect(later.result).toBe('charged')
    })

    it('rejects commands under overload, and admits them again afterwards', async () => {
      const { admission, advance, pressure } = await options.create()
      if (pressure?.overload === undefined) return
      await pressure.overload()
      const result = admission.admit(request)
      expect(result === 'admitted').toBe(false)
      expectRetryTime(result)
      await pressure.relieve()
      await advance(60_000)
      expect(admission.admit(request)).toBe('admitted')
    })
  })
}
