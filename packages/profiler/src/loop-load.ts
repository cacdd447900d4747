import { monitorEventLoopDelay, performance } from 'node:perf_hooks'

/** Event loop load over a period. Stored as JSON in the profile index. */
export interface LoopLoad {
  /** 99th percentile of the event loop delay, in milliseconds. */
  readonly delayP99Ms: number
  /** Maximum event loop delay, in milliseconds. */
  readonly delayMaxMs: number
  /** Fraction of the time in which the loop was busy, from 0 to 1. */
  readonly utilization: number
}

/** Measures the event loop of the thread. */
export interface LoopMonitor {
  /** Returns the load since the previous call. */
  take(): LoopLoad
  close(): void
}

/** Sampling interval. Each sample wakes the thread, which is the profiler's largest cost in an idle process. */
const resolutionMs = 100
const nanosPerMs = 1e6

/** Starts monitoring the calling thread's event loop. */
export function openLoopMonitor(): LoopMonitor {
  const histogram = monitorEventLoopDelay({ resolution: resolutionMs })
  histogram.enable()
  let previousUtilization = performance.eventLoopUtilization()
  // Node measures the time between samples, so a loop without any delay reports `resolutionMs`.
  const delayMs = (ns: number) => Math.max(0, Math.round(ns / nanosPerMs - resolutionMs))

  return {
    take() {
      const currentUtilization = performance.eventLoopUtilization()
      const { utilization } = performance.eventLoopUtilization(currentUtilization, previousUtilization)
      previousUtilization = currentUtilization

      const isEmpty = histogram.count === 0
      const load: LoopLoad = {
        delayP99Ms: isEmpty ? 0 : delayMs(histogram.percentile(99)),
        delayMaxMs: isEmpty ? 0 : delayMs(histogram.max),
        utilization: Math.round(utilization * 1000) / 1000,
      }
      histogram.reset()
      return load
    },
    close() {
      histogram.disable()
    },
  }
}
