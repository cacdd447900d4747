import type { AdmissionRejection, WriteAdmission } from '@stratakv/core'
import { writeAdmissionCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'

/** The result of a charge that has waited too long. */
type Late = 'deadline' | AdmissionRejection

// Tests the suite itself with a simple implementation that throttles writes. The one in core never does, so half of
// the suite would not run.
writeAdmissionCompliance(
  { describe, it, expect },
  {
    create() {
      const state = { now: 0, closed: false, busy: false }
      let waits: { endsAt: number; late: Late; end: (result: 'charged' | Late) => void }[] = []
      const admission: WriteAdmission = {
        admit: () => (state.busy ? { retryAfterMs: 10 } : 'admitted'),
        charge(_writeBytes, deadline, purpose) {
          if (!state.closed || purpose === 'release') return 'charged'
          if (deadline <= state.now) return 'deadline'
          const givesUpAt = state.now + 1000
          const late = deadline <= givesUpAt ? 'deadline' : { retryAfterMs: 10 }
          return new Promise((end) => waits.push({ endsAt: Math.min(deadline, givesUpAt), late, end }))
        },
        refund() {},
      }
      return {
        admission,
        now: () => state.now,
        async advance(ms) {
          state.now += ms
          for (const { endsAt, late, end } of waits) if (endsAt <= state.now) end(late)
          waits = waits.filter(({ endsAt }) => endsAt > state.now)
          await undefined
          await undefined
        },
        pressure: {
          raise: () => {
            state.closed = true
          },
          relieve() {
            state.closed = false
            state.busy = false
            for (const { end } of waits.splice(0)) end('charged')
          },
          overload: () => {
            state.busy = true
          },
        },
      }
    },
  },
)
