import type { MigrationPhase, MigrationState } from '@stratakv/api-v2'
import { type Clock, isPromise, type MaybePromise, ServerIsBusyError, type Timer } from '@stratakv/core'
import type { RawRequestHandler, RequestContext } from '@stratakv/storage'
import { MigrationEndedError } from './errors.ts'
import { parseInternalRequest } from './internal-request.ts'

/** The raw request handlers used during the migration from API V1 to API V2. */
export interface RawHandlers {
  /** Handles requests in the source API version (V1 or V1TTL). */
  readonly v1: RawRequestHandler
  /** Reads and writes stored bytes without encoding, for stores that copy keys. */
  readonly stored: RawRequestHandler
  /** Handles API V1 client requests and hides the API V2 copies from them. */
  readonly v1WithoutCopies: RawRequestHandler
  /** Serves API V2 requests from API V1 data. */
  readonly v2OnV1: RawRequestHandler
  /** Handles API V2 requests after the commit. */
  readonly v2: RawRequestHandler
}

export interface RawRequestRouterDeps {
  readonly clock: Clock
  readonly handlers: RawHandlers
}

/** The in-flight requests that started in one phase. */
interface InFlightRequests {
  count: number
  onDrained: (() => void) | undefined
}

/** Maximum number of requests waiting for the next phase. Further ones fail with ServerIsBusy. */
const maxWaitingRequests = 20_000
/** Maximum time that a request waits for the next phase. */
const maxWaitMs = 15_000

/** Routes each raw request to the handler for its API version and the current migration phase. */
export class RawRequestRouter implements RawRequestHandler {
  readonly #deps: RawRequestRouterDeps
  #phase: MigrationPhase = 'none'
  #migrationId = 0
  #inFlight: InFlightRequests = { count: 0, onDrained: undefined }
  /** Resolves when all requests started under earlier states have finished. The state may change again meanwhile. */
  #drained: Promise<void> = Promise.resolve()
  readonly #waiting = new Set<() => void>()

  constructor(deps: RawRequestRouterDeps) {
    this.#deps = deps
  }

  /**
   * Applies a new state. Resolves when all earlier requests have finished. A request with an undetermined outcome
   * counts as finished, although its write may still be in flight.
   */
  enter({ phase, move: migrationId }: MigrationState): Promise<void> {
    this.#phase = phase
    this.#migrationId = migrationId
    const previousInFlight = this.#inFlight
    this.#inFlight = { count: 0, onDrained: undefined }
    if (phase !== 'stopping') {
      const waiting = [...this.#waiting]
      this.#waiting.clear()
      for (const resume of waiting) resume()
    }
    const previousDrained = new Promise<void>((resolve) => {
      if (previousInFlight.count === 0) resolve()
      else previousInFlight.onDrained = resolve
    })
    this.#drained = this.#drained.then(() => previousDrained)
    return this.#drained
  }

  get: RawRequestHandler['get'] = (request) => this.#serve(request.context, (raw) => raw.get(request))
  batchGet: RawRequestHandler['batchGet'] = (request) => this.#serve(request.context, (raw) => raw.batchGet(request))
  put: RawRequestHandler['put'] = (request) => this.#write(request.context, (raw) => raw.put(request))
  batchPut: RawRequestHandler['batchPut'] = (request) => this.#write(request.context, (raw) => raw.batchPut(request))
  delete: RawRequestHandler['delete'] = (request) => this.#write(request.context, (raw) => raw.delete(request))
  batchDelete: RawRequestHandler['batchDelete'] = (request) =>
    this.#write(request.context, (raw) => raw.batchDelete(request))
  scan: RawRequestHandler['scan'] = (request) => this.#serve(request.context, (raw) => raw.scan(request))
  batchScan: RawRequestHandler['batchScan'] = (request) => this.#serve(request.context, (raw) => raw.batchScan(request))
  deleteRange: RawRequestHandler['deleteRange'] = (request) =>
    this.#write(request.context, (raw) => raw.deleteRange(request))
  compareAndSwap: RawRequestHandler['compareAndSwap'] = (request) =>
    this.#write(request.context, (raw) => raw.compareAndSwap(request))
  getKeyTtl: RawRequestHandler['getKeyTtl'] = (request) => this.#serve(request.context, (raw) => raw.getKeyTtl(request))
  checksum: RawRequestHandler['checksum'] = (request) => this.#serve(request.context, (raw) => raw.checksum(request))

  async #write<T>(context: RequestContext, run: (raw: RawRequestHandler) => MaybePromise<T>): Promise<T> {
    return this.#serve(context, run)
  }

  #serve<T>(context: RequestContext, run: (raw: RawRequestHandler) => MaybePromise<T>): MaybePromise<T> {
    const { v1, v2 } = this.#deps.handlers
    if (this.#phase === 'finished') return run(v2)
    if (this.#phase === 'none' && parseInternalRequest(context.requestSource) === undefined) return run(v1)
    const handler = this.#handlerFor(context)
    if (handler === 'wait') return this.#awaitNextPhase().then(() => this.#serve(context, run))
    const inFlight = this.#inFlight
    const result = run(handler)
    if (!isPromise(result)) return result
    inFlight.count++
    return result.finally(() => {
      inFlight.count--
      if (inFlight.count === 0) inFlight.onDrained?.()
    })
  }

  #handlerFor({ requestSource, apiVersion = 0 }: RequestContext): RawRequestHandler | 'wait' {
    const { v1, stored, v1WithoutCopies, v2OnV1, v2 } = this.#deps.handlers
    const internal = parseInternalRequest(requestSource)
    const hasCopies = this.#phase === 'preparing' || this.#phase === 'copying' || this.#phase === 'stopping'
    if (internal !== undefined) {
      if (internal.migrationId !== this.#migrationId || !hasCopies) throw new MigrationEndedError(internal.migrationId)
      // Forwarded requests are served in the `stopping` phase too, because the forwarding store waits for them to
      // finish.
      return internal.kind === 'copy' ? stored : v1WithoutCopies
    }
    if (this.#phase === 'stopping') return 'wait'
    if (this.#phase === 'committed') return v2
    if (apiVersion !== 2) return v1WithoutCopies
    // Without a migration in progress, pass this API V2 request to the API V1 handler. That handler rejects it with an
    // API version mismatch, which must take precedence over any error about the key.
    if (!hasCopies) return v1
    // Until all stores have entered `preparing`, some of them would reject forwarded requests.
    return this.#phase === 'preparing' ? 'wait' : v2OnV1
  }

  #awaitNextPhase(): Promise<void> {
    if (this.#waiting.size >= maxWaitingRequests) return Promise.reject(new ServerIsBusyError(busyReason))
    return new Promise((resolve, reject) => {
      const resume = () => {
        timeout.cancel()
        resolve()
      }
      const timeout: Timer = this.#deps.clock.after(maxWaitMs, () => {
        this.#waiting.delete(resume)
        reject(new ServerIsBusyError(busyReason))
      })
      this.#waiting.add(resume)
    })
  }
}

const busyReason = 'the cluster is migrating to API V2'
