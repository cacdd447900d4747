import { type Clock, chain, isPromise, type MaybePromise, ServerIsBusyError, sleep } from '@stratakv/core'
import { commandCancelledError } from './errors.ts'
import { deadlineOf, type ExecutionLimits } from './execution-limits.ts'
import type { ReadPool, ReadPoolTask } from './read-pool.ts'

/**
 * Divides a long read into slices with pauses in between. Everything else runs on the same event loop, Raft
 * heartbeats included, so a read must not block it for longer than a slice.
 */
export interface TimeSlice {
  /**
   * True when the slice is used up and it is time to `pause`. This reads the clock, so call it only every few dozen
   * entries.
   */
  isExhausted(): boolean
  /**
   * Yields to the event loop, waits until this read is scheduled again, and starts the next slice. Rejects with
   * ServerIsBusyError if the deadline has passed, and with STORAGE_COMMAND_CANCELLED if the client has cancelled.
   */
  pause(): Promise<void>
  /** Call when the work has finished or failed, so that other reads can run. */
  release(): void
}

export interface TimeSliceDeps {
  readonly clock: Clock
  /**
   * Schedules long reads; shared by all reads of the store. Omitted for background work, which does not queue behind
   * reads.
   */
  readonly readPool?: ReadPool
}

/** @param sliceMs maximum time to run without a pause */
export function startTimeSlice(
  command: string,
  limits: ExecutionLimits,
  { clock, readPool }: TimeSliceDeps,
  sliceMs: number,
): TimeSlice {
  const deadline = deadlineOf(limits, clock)
  let startedAt = clock.now()
  let usedMs = 0
  let poolTask: ReadPoolTask | undefined
  const release = () => poolTask?.release()

  return {
    isExhausted: () => clock.now() >= startedAt + sliceMs,
    release,
    async pause() {
      usedMs += clock.now() - startedAt
      release()
      poolTask ??= readPool?.enter()
      await (poolTask === undefined ? sleep(clock, 0) : poolTask.acquire(usedMs))

      startedAt = clock.now()
      if (limits.signal?.aborted) throw commandCancelledError(command)
      if (deadline !== undefined && startedAt >= deadline) throw new ServerIsBusyError('deadline is exceeded')
    },
  }
}

/** Calls `step` until it returns false, with pauses between slices. */
export function repeat(slice: TimeSlice, step: () => MaybePromise<boolean>): MaybePromise<void> {
  for (;;) {
    const hasMore = step()
    if (isPromise(hasMore)) return repeatAsync(slice, step, hasMore)
    if (!hasMore) return
    if (slice.isExhausted()) return repeatAsync(slice, step, true)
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

/**
 * The asynchronous part of `repeat`. Uses a loop instead of recursion, because a promise chain would grow with every
 * step.
 */
async function repeatAsync(
  slice: TimeSlice,
  step: () => MaybePromise<boolean>,
  firstResult: MaybePromise<boolean>,
): Promise<void> {
  try {
    for (let hasMore = await firstResult; hasMore;) {
      if (slice.isExhausted()) await slice.pause()
      const next = step()
      hasMore = isPromise(next) ? await next : next
    }
  } finally {
    slice.release()
  }
}
