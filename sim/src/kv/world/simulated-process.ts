import { AsyncResource } from 'node:async_hooks'
import { type Clock, randomFraction, type SeededRandom } from '@stratakv/core'
import { ProcessClock } from '../../world/process-clock.ts'

const eventLoopIterationMs = 0.02

/** A process of the operating system. All events reach it through `scheduler`, which can pause it. */
export class SimulatedProcess {
  readonly pid: number
  readonly random: SeededRandom
  readonly scheduler: ProcessClock
  /** Node's timers: they have whole milliseconds, and run in the asynchronous context in which they were set. */
  readonly clock: Required<Clock>
  /** Each releases a lock or a socket, as the kernel would. */
  readonly exitListeners = new Set<() => void>()
  /** Probability that a call that needs a file descriptor fails with EMFILE. */
  descriptorErrorRate = 0

  constructor(pid: number, globalClock: Clock, random: SeededRandom) {
    const scheduler = new ProcessClock(globalClock, { rate: 1, wallOffsetMs: 0 })
    const after = (delayMs: number, fire: () => void) => {
      const context = new AsyncResource('SimulatedTimer')
      return scheduler.after(delayMs, () => context.runInAsyncScope(fire))
    }

    this.pid = pid
    this.random = random
    this.scheduler = scheduler
    this.clock = {
      now: () => scheduler.now(),
      unixMs: () => scheduler.unixMs(),
      after: (delayMs, fire) => after(Math.max(1, Math.ceil(delayMs)), fire),
      immediate: (fire) => void after(eventLoopIterationMs, fire),
      keepAlive: () => () => {},
      isWallClockFake: () => false,
    }
  }

  get isAlive(): boolean {
    return !this.scheduler.isKilled
  }

  lacksDescriptor(): boolean {
    return randomFraction(this.random) < this.descriptorErrorRate
  }

  /** Like SIGKILL. It cannot stop microtasks, so a process must kill itself from a timer. */
  kill(): void {
    this.scheduler.kill()
    for (const release of [...this.exitListeners]) release()
    this.exitListeners.clear()
  }
}

export function systemError(code: string, syscall: string): Error {
  return Object.assign(new Error(`${syscall} ${code}`), { code, syscall })
}
