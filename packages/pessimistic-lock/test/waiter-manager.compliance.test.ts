import { noTelemetry } from '@stratakv/core'
import { waiterManagerCompliance } from '@stratakv/core/compliance'
import { createWaiterManager } from '@stratakv/pessimistic-lock'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { openLeader } from './support/detectors.ts'

waiterManagerCompliance(
  { describe, it, expect },
  {
    create() {
      const clock = simulatedClock()
      const waits = createWaiterManager({ clock, detector: openLeader(clock), telemetry: noTelemetry() })
      return { waits, now: () => clock.now(), advance: (ms) => clock.advance(ms) }
    },
  },
)
