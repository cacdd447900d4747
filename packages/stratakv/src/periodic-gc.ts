import { performance } from 'node:perf_hooks'
import vm from 'node:vm'
import type { Clock } from '@stratakv/core'

/** With the up to 20 s that a request waits, this must stay below V8's 100 s. */
const intervalMs = 70_000
/** Below this event loop utilization, a small heap is worth more than a short pause. */
const minUtilization = 0.05

export interface GcControl {
  /** The total time that the event loop has been active. */
  activeMs(): number
  /** Starts an incremental full collection after 10 to 20 s, unless one has run by then. */
  requestCollection(): Promise<unknown>
}

export const v8Gc: GcControl = {
  activeMs: () => performance.eventLoopUtilization().active,
  async requestCollection() {
    // Node has no other way to ask for an incremental collection. Its warning that this one is experimental is of no use
    // to an operator.
    const { emitWarning } = process
    process.emitWarning = () => {}
    try {
      return vm.measureMemory()
    } finally {
      process.emitWarning = emitWarning
    }
  },
}

/**
 * After 100 s without a full garbage collection, V8's memory reducer shrinks the heap even of a busy process. That pauses
 * it several times as long as an ordinary collection, and doubles its CPU time for some seconds. The reducer cannot be
 * turned off at run time, so this has an ordinary collection come first. (V8 src/heap/memory-reducer.cc, WatchdogGC.)
 */
export function collectWhileBusy(clock: Clock, gc: GcControl = v8Gc): void {
  const activeMsBefore = gc.activeMs()
  clock.after(intervalMs, () => {
    // A runtime that lacks the function only keeps the longer pauses.
    if (gc.activeMs() - activeMsBefore >= minUtilization * intervalMs) gc.requestCollection().catch(() => {})
    collectWhileBusy(clock, gc)
  })
}
