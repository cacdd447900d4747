import { captureContext } from '@stratakv/core/internal'

/**
 * Returns a function through which background work calls an application's error handler. It runs the handler in the
 * context of this call, and never throws.
 *
 * @param warn replaces a missing handler, and gets the error of one that fails
 */
export function errorReporter<Failure>(
  handler: ((error: Failure, jobId?: string) => unknown) | undefined,
  warn: (error: Failure, jobId?: string) => void,
): (error: Failure, jobId?: string) => void {
  if (handler === undefined) return warn
  const context = captureContext()
  return (...args) => void context(async () => handler(...args)).catch(warn)
}
