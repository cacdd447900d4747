import { AsyncLocalStorage } from 'node:async_hooks'
import { crc32 } from 'node:zlib'
import { type Logger, type SeededRandom, sleep } from '@stratakv/core'
import type { SimulatedClock } from '@stratakv/testkit'
import { SharedDisk } from './shared-disk.ts'
import { SocketFile } from './unix-socket.ts'

/** `unknown` means that a write may or may not have taken effect. */
export type Outcome = 'done' | 'failed' | 'unknown'

const pollIntervalMs = 100
/** Time allowed for anything that must finish when there is no fault. */
const progressTimeoutMs = 60_000

/** What the processes of one seed share, and the record of what they have observed. */
export class Machine {
  readonly clock: SimulatedClock
  readonly logger: Logger
  readonly disk: SharedDisk
  readonly socketFile = new SocketFile()
  /** The ID of the current request, as a web framework would keep it. */
  readonly requestId = new AsyncLocalStorage<number>()
  readonly violations: string[] = []
  readonly events = new Map<string, number>()
  readonly calls = { done: 0, failed: 0, unknown: 0 }
  /** True before the first fault, and after the recovery from the last. No call may fail then. */
  isHealthy = true
  /** Covers the time, process and outcome of every call. */
  digest = 0
  #lastId = 0

  constructor(clock: SimulatedClock, random: SeededRandom, logger: Logger) {
    this.clock = clock
    this.logger = logger
    this.disk = new SharedDisk(random)
  }

  nextId(): number {
    return ++this.#lastId
  }

  count(event: string): void {
    this.events.set(event, (this.events.get(event) ?? 0) + 1)
  }

  recordCall(pid: number, outcome: Outcome): void {
    this.calls[outcome]++
    this.digest = crc32(`${this.clock.now()} ${pid} ${outcome}`, this.digest)
  }

  reportViolation(violation: string): void {
    this.logger.error(`violation: ${violation}`)
    this.violations.push(violation)
  }

  /** Reports a violation, which ends the seed, if `work` takes too long. */
  expectProgress<T>(goal: string, work: Promise<T>, timeoutMs = progressTimeoutMs): Promise<T> {
    const timer = this.clock.after(timeoutMs, () => this.reportViolation(`timed out waiting for ${goal}`))
    return work.finally(() => timer.cancel())
  }

  waitFor(goal: string, isReached: () => boolean | Promise<boolean>, timeoutMs?: number): Promise<void> {
    const poll = async () => {
      while (!(await isReached())) await sleep(this.clock, pollIntervalMs)
    }
    return this.expectProgress(goal, poll(), timeoutMs)
  }
}
