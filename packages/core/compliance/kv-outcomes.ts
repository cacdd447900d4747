import type { Kv, KvContext } from '../src/kv.ts'
import { RegionError } from '../src/region-errors.ts'
import { WriteOutcomeUnknownError } from '../src/write-outcome.ts'
import type { KvComplianceOptions } from './kv-fixture.ts'
import type { TestApi } from './test-api.ts'

/** The outcome reported to a writer. */
type ReportedOutcome = 'written' | 'not written' | 'unknown' | { readonly otherError: unknown }

async function write(kv: Kv, context: KvContext, key: Uint8Array): Promise<ReportedOutcome> {
  try {
    await kv.write(context, [{ type: 'put', cf: 'default', key, value: key }])
    return 'written'
  } catch (error) {
    if (error instanceof RegionError) return 'not written'
    return error instanceof WriteOutcomeUnknownError ? 'unknown' : { otherError: error }
  }
}

/**
 * Makes `step` of the write path fail, and checks that the outcome reported for each write matches the data found after
 * reopening the Kv.
 */
export function writeOutcomeTests({ it, expect }: TestApi, step: string, options: KvComplianceOptions): void {
  it(`reports the true outcome of each write when this step fails: ${step}`, async () => {
    const { kv, region, faults, dispose } = await options.create()
    const context = { regionId: region.id }
    const keyOf = (index: number) => Uint8Array.of(0x61 + index)
    try {
      const reported = [await write(kv, context, keyOf(0))]
      // Some implementations acknowledge a write before applying it, but suspend that optimization for a while after a
      // read. Read here so that the following writes wait for apply, and an apply failure reaches the writer.
      const earlySnapshot = await kv.snapshot(context)
      earlySnapshot.release()
      faults!.failAt(step)
      reported.push(...(await Promise.all([1, 2].map((index) => write(kv, context, keyOf(index))))))
      reported.push(await write(kv, context, keyOf(3)))
      expect(reported[0]).toBe('written')
      expect(reported.filter((outcome) => typeof outcome === 'object')).toEqual([])

      const reopened = await faults!.reopen()
      const snapshot = await reopened.snapshot(context)
      const values = await snapshot.getMany(
        'default',
        reported.map((_, index) => keyOf(index)),
      )
      snapshot.release()
      const found = values.map((value) => (value === undefined ? 'not written' : 'written'))
      expect(reported.map((outcome, index) => (outcome === 'unknown' ? outcome : found[index]))).toEqual(reported)
    } finally {
      await dispose()
    }
  })
}
