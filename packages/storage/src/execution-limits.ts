import type { Clock, Instant } from '@stratakv/core'
import type { ExecuteOptions } from './command-scheduler-options.ts'
import type { RequestContext } from './request.ts'

/** The fields of a request context that can abort the request. */
export type ExecutionLimits = Pick<RequestContext, 'maxExecutionDurationMs' | 'signal'>

/** The request's deadline, counted from now; `undefined` if it has no time limit. */
export function deadlineOf({ maxExecutionDurationMs = 0 }: ExecutionLimits, clock: Clock): Instant | undefined {
  return maxExecutionDurationMs > 0 ? clock.now() + maxExecutionDurationMs : undefined
}

/** Converts the request context of a write into scheduler options. The deadline is counted from now. */
export function executeOptions(context: Omit<RequestContext, 'kv'>, clock: Clock): ExecuteOptions {
  const { signal, isHighPriority = false, requestSource } = context
  return { deadline: deadlineOf(context, clock), signal, isHighPriority, requestSource }
}
