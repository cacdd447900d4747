import type { Instant } from '../src/clock.ts'
import type { WriteAdmission } from '../src/write-admission.ts'
import type { TestApi } from './test-api.ts'

type ChargeVerdict = Awaited<ReturnType<WriteAdmission['charge']>>

/** Longest time that a charge may keep its command's latches. */
const maxChargeWaitMs = 10_000

/** Simulates an engine that is behind, for an implementation that then holds writes back. */
export interface AdmissionPressure {
  /** Makes the engine fall so far behind that a charge has to wait. */
  raise(): void | Promise<void>
  /** Makes the engine catch up, so that charges that wait go through. */
  relieve(): void | Promise<void>
  /** Makes the engine fall so far behind that `admit` refuses commands. Absent: it never does. */
  overload?(): void | Promise<void>
}

/** A {@link WriteAdmission} to test, and its clock. At first the engine is not behind. */
export interface WriteAdmissionFixture {
  readonly admission: WriteAdmission
  now(): Instant
  /** Lets `ms` pass, and resolves when everything that is due by then has happened. */
  pass(ms: number): Promise<void>
  /** Absent: the implementation never holds a write back. */
  readonly pressure?: AdmissionPressure
}

export interface WriteAdmissionComplianceOptions {
  /** Called once for each test. */
  create(): WriteAdmissionFixture | Promise<WriteAdmissionFixture>
}

/** Tests what every {@link WriteAdmission} must do. */
export function writeAdmissionCompliance(t: TestApi, options: WriteAdmissionComplianceOptions): void {
  const { describe, it, expect } = t

  function expectRetryTime(verdict: 'go' | ChargeVerdict | undefined): void {
    if (typeof verdict !== 'object') return
    const { retryAfterMs } = verdict
    expect(Number.isFinite(retryAfterMs) && retryAfterMs >= 0).toBe(true)
  }

  /** Begins a charge. `verdict` is set when it has ended. */
  function begin(charge: ReturnType<WriteAdmission['charge']>): { verdict: ChargeVerdict | undefined } {
    const begun: { verdict: ChargeVerdict | undefined } = { verdict: undefined }
    Promise.resolve(charge).then((verdict) => {
      begun.verdict = verdict
    })
    return begun
  }

  describe('write admission compliance', () => {
    it('lets writes through while the engine keeps up', async () => {
      const { admission, now, pass } = await options.create()
      for (const writeBytes of [0, 1, 4_096, 100_000]) {
        expect(admission.admit()).toBe('go')
        const verdict = admission.charge(writeBytes, now() + 10_000, 'normal')
        await pass(0)
        expect(await verdict).toBe('charged')
      }
    })

    it('takes back what a failed write was charged, as often as it was', async () => {
      const { admission, now } = await options.create()
      for (let write = 0; write < 100; write++) {
        expect(await admission.charge(10_000, now() + 10_000, 'normal')).toBe('charged')
        admission.refund(10_000)
      }
      admission.refund(0)
      expect(admission.admit()).toBe('go')
    })

    it('goes through at once, in the order of the calls, however many ask', async () => {
      const { admission, now, pass } = await options.create()
      const order: number[] = []
      const charges = Array.from({ length: 20 }, async (_, index) => {
        const verdict = await admission.charge(100, now() + 10_000, 'normal')
        order.push(index)
        return verdict
      })
      await pass(10)
      expect(new Set(await Promise.all(charges))).toEqual(new Set(['charged']))
      expect(order).toEqual(Array.from({ length: 20 }, (_, index) => index))
    })

    it('holds a charge until the engine has caught up', async () => {
      const { admission, now, pass, pressure } = await options.create()
      if (pressure === undefined) return
      await pressure.raise()
      const charge = begin(admission.charge(4_096, now() + 3_600_000, 'normal'))
      await pass(5)
      expect(charge.verdict).toBe(undefined)
      await pressure.relieve()
      await pass(60_000)
      expect(charge.verdict).toBe('charged')
    })

    it('charges nothing when the wait reaches the deadline', async () => {
      const { admission, now, pass, pressure } = await options.create()
      if (pressure === undefined) return
      await pressure.raise()
      const deadline = now() + 40
      const charge = begin(admission.charge(4_096, deadline, 'normal'))
      await pass(39)
      // An earlier answer is right only if the implementation knows that the wait would be too long.
      expect(charge.verdict === 'charged').toBe(false)
      await pass(2)
      expect(charge.verdict === 'charged').toBe(false)
      expect(charge.verdict === undefined).toBe(false)
      expect((await admission.charge(4_096, now() - 1, 'normal')) === 'charged').toBe(false)
      // Nothing was charged, so there is nothing to refund, and the next write goes through once the engine has caught up.
      await pressure.relieve()
      await pass(60_000)
      const later = admission.charge(4_096, now() + 3_600_000, 'normal')
      await pass(60_000)
      expect(await later).toBe('charged')
    })

    it('lets a write that releases locks overtake those that wait, however far the engine is behind', async () => {
      const { admission, now, pass, pressure } = await options.create()
      await pressure?.raise()
      const waiting = begin(admission.charge(4_096, now() + 3_600_000, 'normal'))
      const release = begin(admission.charge(4_096, now() + 10_000, 'release'))
      await pass(0)
      expect(release.verdict).toBe('charged')
      if (pressure !== undefined) expect(waiting.verdict).toBe(undefined)
      await pressure?.overload?.()
      const another = begin(admission.charge(4_096, now() + 10_000, 'release'))
      await pass(0)
      expect(another.verdict).toBe('charged')
    })

    it('does not keep latches for long, even if the engine does not catch up', async () => {
      const { admission, now, pass, pressure } = await options.create()
      if (pressure === undefined) return
      await pressure.raise()
      await pressure.overload?.()
      const charges = Array.from({ length: 3 }, () => begin(admission.charge(4_096, now() + 3_600_000, 'normal')))
      await pass(maxChargeWaitMs)
      for (const { verdict } of charges) {
        expect(verdict === undefined).toBe(false)
        expect(verdict === 'deadline').toBe(false)
        expectRetryTime(verdict)
      }
      await pressure.relieve()
      await pass(60_000)
      const later = begin(admission.charge(4_096, now() + 3_600_000, 'normal'))
      await pass(maxChargeWaitMs)
      expect(later.verdict).toBe('charged')
    })

    it('refuses commands under overload, and says go again after it', async () => {
      const { admission, pass, pressure } = await options.create()
      if (pressure?.overload === undefined) return
      await pressure.overload()
      const verdict = admission.admit()
      expect(verdict === 'go').toBe(false)
      expectRetryTime(verdict)
      await pressure.relieve()
      await pass(60_000)
      expect(admission.admit()).toBe('go')
    })
  })
}
