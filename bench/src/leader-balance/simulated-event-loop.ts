import { type Clock, noTelemetry, type Telemetry } from '@stratakv/core'
import type { SimulatedClock } from '@stratakv/testkit'

export interface SimulatedEventLoop {
  readonly clock: Clock
  readonly telemetry: Telemetry
}

/**
 * Simulates the event loop of a PD in which each scheduling pass takes `passMs` of simulated time. The returned
 * telemetry detects a pass when the metric `pd_scheduler_event_count` is incremented. The returned clock then jumps to
 * the end of the pass, and timers that are set afterwards count from that time.
 */
export function simulateEventLoop(time: SimulatedClock, passMs: number): SimulatedEventLoop {
  let busyUntil = 0
  const remainingBusyMs = () => Math.max(0, busyUntil - time.now())
  return {
    clock: {
      now: () => time.now() + remainingBusyMs(),
      unixMs: () => Math.floor(time.unixMs() + remainingBusyMs()),
      after: (delayMs, fire) => time.after(remainingBusyMs() + delayMs, fire),
    },
    telemetry: {
      ...noTelemetry(),
      counter: ({ name }) => ({
        add(_amount, ...labels) {
          if (name !== 'pd_scheduler_event_count' || labels[1] !== 'schedule') return
          busyUntil = time.now() + remainingBusyMs() + passMs
        },
      }),
    },
  }
}
