import type { MovePhase, MoveState } from '@stratakv/api-v2'
import { type Clock, isPromise, type MaybePromise, ServerIsBusyError, type Timer } from '@stratakv/core'
import type { RawRequests, RequestContext } from '@stratakv/storage'
import { MoveOverError } from './errors.ts'
import { ownRequestOf } from './own-request.ts'

/** Who serves raw requests while a cluster moves from API V1 to API V2. */
export interface RawServers {
  /** The commands of the version that the cluster moves from. */
  readonly v1: RawRequests
  /** Reads and writes stored bytes as they are, for the stores that copy. */
  readonly stored: RawRequests
  /** The same without the copies, for clients. */
  readonly v1WithoutCopies: RawRequests
  /** Requests of API V2, on the data of API V1. */
  readonly v2OnV1: RawRequests
  /** The commands of API V2. */
  readonly v2: RawRequests
}

export interface RawGateDeps {
  readonly clock: Clock
  readonly servers: RawServers
}

/** Requests that began at one phase. */
interface Running {
  count: number
  onEnd: (() => void) | undefined
}

/** Most requests that wait for the next phase. Further ones are refused as busy. */
const maxWaitingCount = 20_000
/** Longest time for which a request waits. */
const maxWaitMs = 15_000

/** Sends each raw request to the data that is the truth at the present phase. */
export class RawGate implements RawRequests {
  readonly #deps: RawGateDeps
  #phase: MovePhase = 'none'
  #move = 0
  #running: Running = { count: 0, onEnd: undefined }
  /** Resolves when the requests of all earlier states have ended. States can follow each other faster than that. */
  #drained: Promise<void> = Promise.resolve()
  readonly #waiting = new Set<() => void>()

  constructor(deps: RawGateDeps) {
    this.#deps = deps
  }

  /**
   * Obeys a new state from now on. Resolves when all requests that began before have ended. A request whose outcome nobody knows has ended,
   * too: its write may still be under way.
   */
  enter({ phase, move }: MoveState): Promise<void> {
    this.#phase = phase
    this.#move = move
    const earlier = this.#running
    this.#running = { count: 0, onEnd: undefined }
    if (phase !== 'stopping') {
      const waiting = [...this.#waiting]
      this.#waiting.clear()
      for (const goOn of waiting) goOn()
    }
    const ended = new Promise<void>((resolve) => {
      if (earlier.count === 0) resolve()
      else earlier.onEnd = resolve
    })
    this.#drained = this.#drained.then(() => ended)
    return this.#drained
  }

  get: RawRequests['get'] = (request) => this.#serve(request.context, (raw) => raw.get(request))
  batchGet: RawRequests['batchGet'] = (request) => this.#serve(request.context, (raw) => raw.batchGet(request))
  put: RawRequests['put'] = (request) => this.#write(request.context, (raw) => raw.put(request))
  batchPut: RawRequests['batchPut'] = (request) => this.#write(request.context, (raw) => raw.batchPut(request))
  delete: RawRequests['delete'] = (request) => this.#write(request.context, (raw) => raw.delete(request))
  batchDelete: RawRequests['batchDelete'] = (request) => this.#write(request.context, (raw) => raw.batchDelete(request))
  scan: RawRequests['scan'] = (request) => this.#serve(request.context, (raw) => raw.scan(request))
  batchScan: RawRequests['batchScan'] = (request) => this.#serve(request.context, (raw) => raw.batchScan(request))
  deleteRange: RawRequests['deleteRange'] = (request) => this.#write(request.context, (raw) => raw.deleteRange(request))
  compareAndSwap: RawRequests['compareAndSwap'] = (request) =>
    this.#write(request.context, (raw) => raw.compareAndSwap(request))
  getKeyTtl: RawRequests['getKeyTtl'] = (request) => this.#serve(request.context, (raw) => raw.getKeyTtl(request))
  checksum: RawRequests['checksum'] = (request) => this.#serve(request.context, (raw) => raw.checksum(request))

  async #write<T>(context: RequestContext, run: (raw: RawRequests) => MaybePromise<T>): Promise<T> {
    return this.#serve(context, run)
  }

  #serve<T>(context: RequestContext, run: (raw: RawRequests) => MaybePromise<T>): MaybePromise<T> {
    const { v1, v2 } = this.#deps.servers
    if (this.#phase === 'finished') return run(v2)
    if (this.#phase === 'none' && ownRequestOf(context.requestSource) === undefined) return run(v1)
    const server = this.#serverFor(context)
    if (server === 'wait') return this.#awaitNextPhase().then(() => this.#serve(context, run))
    const running = this.#running
    const answer = run(server)
    if (!isPromise(answer)) return answer
    running.count++
    return answer.finally(() => {
      running.count--
      if (running.count === 0) running.onEnd?.()
    })
  }

  #serverFor({ requestSource, apiVersion = 0 }: RequestContext): RawRequests | 'wait' {
    const { v1, stored, v1WithoutCopies, v2OnV1, v2 } = this.#deps.servers
    const own = ownRequestOf(requestSource)
    const hasCopies = this.#phase === 'preparing' || this.#phase === 'copying' || this.#phase === 'stopping'
    if (own !== undefined) {
      if (own.move !== this.#move || !hasCopies) throw new MoveOverError(own.move)
      // Requests that are passed on are served at the phase `stopping`, too: the store that sends them waits for their end.
      return own.kind === 'copy' ? stored : v1WithoutCopies
    }
    if (this.#phase === 'stopping') return 'wait'
    if (this.#phase === 'committed') return v2
    if (apiVersion !== 2) return v1WithoutCopies
    // The commands of API V1 refuse the request because of its version. That is what its client has to know, whatever is wrong with the key.
    if (!hasCopies) return v1
    // Until all stores obey the phase `preparing`, some of them would refuse what this store passes on.
    return this.#phase === 'preparing' ? 'wait' : v2OnV1
  }

  #awaitNextPhase(): Promise<void> {
    if (this.#waiting.size >= maxWaitingCount) return Promise.reject(new ServerIsBusyError(refusal))
    return new Promise((resolve, reject) => {
      const goOn = () => {
        late.cancel()
        resolve()
      }
      const late: Timer = this.#deps.clock.after(maxWaitMs, () => {
        this.#waiting.delete(goOn)
        reject(new ServerIsBusyError(refusal))
      })
      this.#waiting.add(goOn)
    })
  }
}

const refusal = 'the cluster is moving to API V2'
