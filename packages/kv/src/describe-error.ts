import { inspect } from 'node:util'
import { isError } from '@stratakv/core/internal'

/** Each error and each stack has a limit of its own, so that a long message cannot displace a cause. */
const maxErrorCount = 5
const maxPartLength = 1000

/**
 * Describes any thrown value, followed by its `cause` and the `errors` of an `AggregateError`. It never throws. An error's
 * other properties are left out, because those of HTTP clients hold whole requests with their credentials.
 */
export function describeError(thrown: unknown, { includesStacks = true } = {}): string {
  const found = new Set([thrown])
  const parts: string[] = []
  for (const each of found) {
    try {
      const { name, message, code, stack, cause, errors } = Object(each)
      for (const nested of [cause, ...(Array.isArray(errors) ? errors.slice(0, maxErrorCount) : [])])
        if (nested !== undefined && found.size < maxErrorCount) found.add(nested)

      const title = [code === undefined ? name : `${name ?? ''} [${code}]`.trim(), message].filter(Boolean).join(': ')
      const value = isError(each)
        ? ''
        : typeof each === 'string'
          ? each
          : inspect(each, { depth: 1, breakLength: Infinity })
      const frames = includesStacks && typeof stack === 'string' ? (stack.match(/\n +at .*/g) ?? []) : []
      parts.push(`${title} ${value}`.trim().slice(0, maxPartLength) + frames.join('').slice(0, maxPartLength))
    } catch {
      parts.push('a value that throws when it is read')
    }
  }
  return parts.join('\nCaused by: ').toWellFormed()
}
