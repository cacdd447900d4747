import type { Sample } from './samples.ts'

/**
 * How much higher the mean of the second half may be than that of the first. If the standard deviation within the first
 * half is larger, that applies instead, because compactions and restarts cause cycles. It cannot hide steady growth,
 * which raises the mean by 3.5 times the deviation that it causes.
 */
const tolerances = {
  memory: (mib: number) => 0.03 * mib,
  descriptors: () => 2,
  disk: (mib: number) => 0.05 * mib,
} as const

/** With fewer samples in a half, its mean says nothing. */
const minSampleCount = 5

export interface Trend {
  readonly resource: keyof typeof tolerances
  readonly name: string
  /** The means of the two halves of the time after the warm-up. */
  readonly before: number
  readonly after: number
  readonly verdict: 'steady' | 'growing' | 'inconclusive'
}

/** Compares the two halves of the samples after the warm-up, for each resource of each process. */
export function findTrends(samples: readonly Sample[], warmUpMinutes: number): Trend[] {
  const settled = samples.filter(({ minutes }) => minutes >= warmUpMinutes)
  const halves = [settled.slice(0, settled.length >> 1), settled.slice(settled.length >> 1)]
  return (['memory', 'descriptors', 'disk'] as const).flatMap((resource) =>
    Object.keys(samples[0]?.[resource] ?? {}).map((name) => {
      const values = halves.map((half) => half.flatMap((sample) => sample[resource][name] ?? []))
      const [before, after] = values.map(mean)
      const trend = { resource, name, before: before!, after: after! }
      if (values.some(({ length }) => length < minSampleCount)) return { ...trend, verdict: 'inconclusive' }
      const deviation = Math.sqrt(mean(values[0]!.map((value) => (value - before!) ** 2)))
      return {
        ...trend,
        verdict: after! - before! > Math.max(deviation, tolerances[resource](before!)) ? 'growing' : 'steady',
      }
    }),
  )
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
