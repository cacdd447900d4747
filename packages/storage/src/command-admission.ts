import {
  type AdmissionRejection,
  type Instant,
  InvalidArgumentError,
  isPromise,
  type MaybePromise,
  type Modify,
  ServerIsBusyError,
  type WriteAdmission,
} from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import type { WriteCommand } from './command.ts'
import type { CommandSchedulerDeps, CommandSchedulerOptions } from './command-scheduler-options.ts'
import type { SchedulerMetrics } from './scheduler-metrics.ts'

/** Size of a write as TiKV counts it: keys, values, and the names of column families other than `default`. */
export function writeSizeBytes(changes: readonly Modify[]): number {
  let total = 0
  for (const change of changes) {
    total += change.cf === 'default' ? 0 : change.cf.length
    if (change.type === 'delete-range') total += change.start.length + change.end.length
    else total += change.key.length + (change.type === 'put' ? change.value.length : 0)
  }
  return total
}

/** The fields of a command that admission control needs. */
type CommandInfo = Pick<WriteCommand<unknown>, 'name' | 'kv' | 'writeBytes' | 'purpose' | 'firstKey'>

type ChargeResult = Awaited<ReturnType<WriteAdmission['charge']>>

/** An invalid decision must not look like overload, because clients would retry it until their deadline. */
function invalidDecision(method: 'admit' | 'charge', result: unknown): InvalidArgumentError {
  // Nobody else handles a rejection of this promise.
  if (isPromise(result)) result.then(undefined, () => {})
  const expected =
    method === 'admit' ? '"admitted" or { retryAfterMs } synchronously' : '"charged", "deadline" or { retryAfterMs }'
  const actual = isPromise(result) ? 'a promise' : result instanceof Object ? 'another object' : String(result)
  return new InvalidArgumentError(`WriteAdmission.${method}`, `(flowControl) must return ${expected}, got ${actual}`)
}

/** Decides whether a command may run and when it may write, and counts the commands in flight. */
export class CommandAdmission {
  readonly #deps: Pick<CommandSchedulerDeps, 'admission' | 'admitReplication' | 'clock'>
  readonly #options: CommandSchedulerOptions
  readonly #metrics: SchedulerMetrics
  #pendingBytes = 0
  #pendingCount = 0

  constructor(
    deps: Pick<CommandSchedulerDeps, 'admission' | 'admitReplication' | 'clock'>,
    options: CommandSchedulerOptions,
    metrics: SchedulerMetrics,
  ) {
    this.#deps = deps
    this.#options = options
    this.#metrics = metrics
  }

  /** Sum of `writeBytes` of the commands in flight. */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  get pendingCount(): number {
    return this.#pendingCount
  }

  /** Counts the command as in flight until `leave`, or returns the error to reject it with. */
  enter(command: CommandInfo, isHighPriority: boolean, requestSource: string): Error | undefined {
    if (this.#pendingCount >= this.#options.maxPendingCommandCount)
      return overLimit('pending-commands', this.#reject(command, 'admit', { retryAfterMs: 0 }))
    const decision = this.#checkAdmission(command, isHighPriority, requestSource)
    if (decision !== 'admitted') return this.#reject(command, 'admit', decision)
    this.#pendingBytes += command.writeBytes
    this.#pendingCount++
    this.updatePendingMetrics()
    return undefined
  }

  leave(command: CommandInfo): void {
    this.#pendingBytes -= command.writeBytes
    this.#pendingCount--
  }

  updatePendingMetrics(): void {
    this.#metrics.commandCount.set(this.#pendingCount)
    this.#metrics.writingBytes.set(this.#pendingBytes)
  }

  /**
   * Consumes flow control quota for a write. If the write is rejected, consumes nothing and returns the error to
   * fail the command with.
   */
  charge(command: CommandInfo, writeBytes: number, deadline: Instant): MaybePromise<Error | undefined> {
    const { admission, clock } = this.#deps
    const result = admission.charge(writeBytes, deadline, command.purpose)
    if (!isPromise(result)) return this.#toError(command, result)
    const startedAt = clock.now()
    return result.then((outcome) => {
      const waitMs = clock.now() - startedAt
      // A throttled write waits on a timer, which takes at least 1 ms. A shorter wait means that the write was not
      // throttled.
      if (waitMs >= 1) this.#metrics.throttleSeconds.observe(waitMs / 1000)
      return this.#toError(command, outcome)
    })
  }

  #toError(command: CommandInfo, result: ChargeResult): Error | undefined {
    if (result === 'charged') return undefined
    return result === 'deadline'
      ? new ServerIsBusyError('deadline is exceeded')
      : this.#reject(command, 'charge', result)
  }

  #checkAdmission(
    { kv, purpose, writeBytes, firstKey }: CommandInfo,
    isHighPriority: boolean,
    requestSource: string,
  ): AdmissionRejection | 'admitted' {
    const { pendingWriteThresholdBytes } = this.#options
    if (!isHighPriority && this.#pendingBytes >= pendingWriteThresholdBytes) return { retryAfterMs: 0 }
    if (purpose === 'release') return 'admitted'

    const decision = this.#deps.admitReplication?.(kv.regionId) ?? 'admitted'
    if (decision !== 'admitted') return decision
    return this.#deps.admission.admit({ requestSource, writeBytes, firstKey, isHighPriority })
  }

  #reject(command: CommandInfo, method: 'admit' | 'charge', rejection: AdmissionRejection): Error {
    const retryAfterMs = rejection?.retryAfterMs
    if (!Number.isFinite(retryAfterMs)) return invalidDecision(method, rejection)
    this.#metrics.tooBusy.add(1, command.name)
    return new ServerIsBusyError('scheduler is busy', retryAfterMs)
  }
}
