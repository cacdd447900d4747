import { type Clock, chain, isPromise, type MaybePromise, ServerIsBusyError, sleep } from '@stratakv/core'
import { CommandCancelledError } from './errors.ts'
import { deadlineOf, type ExecutionLimits } from './execution-limits.ts'
import type { LongRead, ReadTurns } from './read-turns.ts'

/**
 * Divides a long read into slices with pauses in between. Everything else runs on the same event loop, Raft
 * heartbeats included, so a read must not block it for longer than a slice.
 */
export interface TimeSlice {
  /** True when the slice is used up and it is time to `pause`. This reads the clock, so ask once every few dozen entries. */
  spent(): boolean
  /**
   * Lets everything else run that is due, waits until it is this read's turn, and begins the next slice. Rejects
   * with ServerIsBusyError when the deadline has passed, and with CommandCancelledError when the client has gone.
   */
  pause(): Promise<void>
  /** Call this when the work has ended or failed, so that other reads can go on. */
  rest(): void
}

export interface TimeSliceDeps {
  readonly clock: Clock
  /** Decides which long read may go on; all reads of the store share one. Absent for background work, which does not wait for reads. */
  readonly turns?: ReadTurns
}

/** @param sliceMs longest run without a pause */
export function startTimeSlice(
  command: string,
  limits: ExecutionLimits,
  { clock, turns }: TimeSliceDeps,
  sliceMs: number,
): TimeSlice {
  const deadline = deadlineOf(limits, clock)
  let startedAt = clock.now()
  let usedMs = 0
  let read: LongRead | undefined
  const rest = () => read?.rest()
  return {
    spent: () => clock.now() >= startedAt + sliceMs,
    rest,
    async pause() {
      usedMs += clock.now() - startedAt
      rest()
      read ??= turns?.enter()
      await (read === undefined ? sleep(clock, 0) : read.turn(usedMs))
      startedAt = clock.now()
      if (limits.signal?.aborted) throw new CommandCancelledError(command)
      if (deadline !== undefined && startedAt >= deadline) throw new ServerIsBusyError('deadline is exceeded')
    },
  }
}

/** Calls `step` until it returns false, with pauses between slices. */
export function repeat(slice: TimeSlice, step: () => MaybePromise<boolean>): MaybePromise<void> {
  for (;;) {
    const goesOn = step()
    if (isPromise(goesOn)) return repeatLater(slice, step, goesOn)
    if (!goesOn) return
    if (slice.spent()) return repeatLater(slice, step, true)
  }
}

/** Calls `visit` with 0 to `count - 1` in order, with pauses between slices. */
export function repeatTimes(
  slice: TimeSlice,
  count: number,
  visit: (index: number) => MaybePromise<void>,
): MaybePromise<void> {
  if (count === 0) return
  let index = 0
  return repeat(slice, () => chain(visit(index), () => ++index < count))
}

/** This is a loop, because a chain of promises would grow with every step. */
async function repeatLater(
  slice: TimeSlice,
  step: () => MaybePromise<boolean>,
  first: MaybePromise<boolean>,
): Promise<void> {
  try {
    for (let goesOn = await first; goesOn; ) {
      if (slice.spent()) await slice.pause()
      const next = step()
      goesOn = isPromise(next) ? await next : next
    }
  } finally {
    slice.rest()
  }
}
