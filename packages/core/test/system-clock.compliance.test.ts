import { sleep, systemClock } from '@stratakv/core'
import { clockCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'

clockCompliance(
  { describe, it, expect },
  {
    create() {
      const clock = systemClock()
      return {
        clock,
        async advance(ms) {
          await sleep(clock, ms)
          // A timer that fired a fraction of a millisecond early is rearmed for another millisecond, so it may fire
          // only now.
          await sleep(clock, 2)
        },
      }
    },
  },
)
