import type { LogFields, Logger } from '@stratakv/core'
import { PdUnavailableError } from './pd-client.ts'

/**
 * Logs a PD outage once at its start and once at its end. Logging every failed region heartbeat would flood the log.
 */
export class PdErrorLog {
  readonly #logger: Logger
  /** Requests that have failed since the last success. */
  #failedRequests = 0

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** @param message log message for errors other than an outage */
  recordFailure(message: string, error: unknown, fields: LogFields = {}): void {
    if (!(error instanceof PdUnavailableError)) {
      this.#logger.warn(message, { ...fields, error: String(error) })
      return
    }
    if (this.#failedRequests === 0) {
      this.#logger.warn('PD is unreachable; continuing to serve existing regions and retrying', {
        endpoints: error.endpoints,
        error: String(error.cause),
      })
    }
    this.#failedRequests++
  }

  /** Logs the end of an outage, if there was one. */
  recordSuccess(): void {
    if (this.#failedRequests === 0) return
    this.#logger.info('reconnected to PD', { failedRequests: this.#failedRequests })
    this.#failedRequests = 0
  }
}
