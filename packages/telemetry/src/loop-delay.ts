import { monitorEventLoopDelay } from 'node:perf_hooks'
import type { LoopDelayMonitor } from '@stratakv/core'

/** Time between two samples. */
const sampleIntervalMs = 10
const nsPerMs = 1e6

/**
 * Measures the event loop delay of this process. Each sample wakes the thread, so sampling costs about 0.5% of a
 * CPU core.
 */
export function createLoopDelayMonitor(): LoopDelayMonitor {
  const histogram = monitorEventLoopDelay({ resolution: sampleIntervalMs })
  histogram.enable()
  // Node.js reports the full time between samples, which is `sampleIntervalMs` on an idle loop. Subtract it to get the
  // delay.
  const delayOf = (ns: number) => Math.max(0, ns / nsPerMs - sampleIntervalMs)
  return {
    take() {
      if (histogram.count === 0) return undefined
      const delays = { p99Ms: delayOf(histogram.percentile(99)), maxMs: delayOf(histogram.max) }
      histogram.reset()
      return delays
    },
    close() {
      histogram.disable()
    },
  }
}
