import type { PrometheusTelemetry } from '@stratakv/core'
import { ProfileBuilder, type SampleType } from '@stratakv/profiler/internal'
import type { Profile } from '@stratakv/profiler/stacks'

/** Histograms of wait times, each with the resource that is waited for. Some are labeled by command. */
const waitMetrics: readonly (readonly [metric: string, cause: string])[] = [
  ['tikv_scheduler_latch_wait_duration_seconds', 'latches'],
  ['tikv_lock_manager_waiter_lifetime_duration', 'pessimistic locks'],
  ['tikv_scheduler_throttle_duration_seconds', 'flow control'],
]

const contentions: SampleType = { type: 'contentions', unit: 'count' }

/**
 * Builds a profile of command wait times since process start, in the format of Go's `mutex` profile. A store is
 * single-threaded and has no mutexes; its commands wait for latches, transaction locks and flow control.
 *
 * @param unixMs the current time
 */
export function buildWaitProfile(telemetry: Pick<PrometheusTelemetry, 'distributions'>, unixMs: number): Profile {
  const builder = new ProfileBuilder([contentions, { type: 'delay', unit: 'nanoseconds' }])
  for (const [metric, cause] of waitMetrics) {
    for (const [command, { counts, sum }] of telemetry.distributions(metric)) {
      if (sum === 0) continue
      const stack = [command, cause]
        .filter((name) => name !== '')
        .reduce((caller, name) => {
          return builder.stack(caller, builder.frame({ name, file: '', line: 0 }))
        }, 0)
      // Skip the first bucket, which mostly counts commands that did not wait at all.
      const count = counts.subarray(1).reduce((total, bucketCount) => total + bucketCount, 0)
      builder.add(stack, [count, sum * 1e9])
    }
  }
  return builder.build({ unixMs, durationMs: 0 }, { sampleType: contentions, amount: 1 })
}

/**
 * Builds a profile of active resources, such as sockets and timers, in the format of Go's `goroutine` profile.
 *
 * @param resources the resource names, from `process.getActiveResourcesInfo`
 * @param unixMs the current time
 */
export function buildResourceProfile(resources: readonly string[], unixMs: number): Profile {
  const sampleType: SampleType = { type: 'resources', unit: 'count' }
  const builder = new ProfileBuilder([sampleType])
  for (const name of resources) builder.add(builder.stack(0, builder.frame({ name, file: '', line: 0 })), [1])
  return builder.build({ unixMs, durationMs: 0 }, { sampleType, amount: 1 })
}
