import { seededRandom } from '@stratakv/core'
import { writeAdmissionCompliance } from '@stratakv/core/compliance'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { FlowController, type FlowLimits, type FlowPolicy, noLimits } from '../src/index.ts'
import { idleSignals } from './support/idle-signals.ts'

writeAdmissionCompliance(
  { describe, it, expect },
  {
    create() {
      const clock = simulatedClock()
      let limits: FlowLimits = noLimits
      const policy: FlowPolicy = { name: 'scripted', observe: () => ({ limits, actions: [] }) }
      const admission = new FlowController({ signals: idleSignals(), clock, random: seededRandom(1) }, policy)
      return {
        admission,
        now: () => clock.now(),
        advance: (ms) => clock.advance(ms),
        pressure: {
          async raise() {
            limits = { bytesPerSecond: 100_000, discardRatio: 0 }
            await clock.advance(100)
            // This write overdraws the limiter by half a second.
            await admission.charge(50_000, clock.now() + 1_000, 'normal')
          },
          async overload() {
            limits = { bytesPerSecond: 100_000, discardRatio: 1 }
            await clock.advance(100)
          },
          relieve() {
            limits = noLimits
          },
        },
      }
    },
  },
)
