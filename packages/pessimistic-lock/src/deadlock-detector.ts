import {
  assert,
  type Clock,
  checkArgument,
  is,
  type Region,
  type RegionId,
  type RegionObserver,
  type Telemetry,
  type WaitForEdge,
} from '@stratakv/core'
import { type DeadlockLink, type DeadlockRequest, type DeadlockServer, deadlockLinkCheck } from './deadlock-link.ts'
import { LeaderStream } from './leader-stream.ts'
import { type Deadlock, WaitForGraph } from './wait-for-graph.ts'

export interface DeadlockDetectorDeps {
  readonly clock: Clock
  readonly link: DeadlockLink
  readonly telemetry: Telemetry
}

export interface DeadlockDetectorOptions {
  /** `pessimistic-txn.wait-for-lock-timeout`: how long a wait can last. An older one is no part of a deadlock. Default: 1,000 ms. */
  readonly edgeTtlMs?: number
}

/** Is told which transactions wait for which. */
export interface DeadlockSearch {
  /** The transaction begins to wait. If this closes a circle, now or when another store answers, the listener is called. */
  detect(edge: WaitForEdge): void
  /** The transaction has ceased to wait. */
  cleanUpWaitFor(edge: WaitForEdge): void
  /** Replaces the function that is called for each deadlock that a wait of this store has closed. */
  listen(onDeadlock: (deadlock: Deadlock) => void): void
}

/**
 * Searches for deadlocks among the transactions of a cluster. One store has the graph of all waits: the store that leads the first region, the
 * one with the empty start key. The others send their waits to it.
 */
export interface DeadlockDetector extends DeadlockSearch, DeadlockServer {
  /** Has to be registered with the store. It says whether the first region is led here. */
  readonly observer: RegionObserver
  /** True when this store has the graph. Otherwise, streams of other stores must be refused or ended. */
  readonly isLeader: boolean
  /** All waits in the cluster, for reports. Empty if another store has the graph. */
  readonly edges: readonly WaitForEdge[]
  /** For a request of another store. Returns the deadlock that it has closed. `isLeader` must be true. */
  serve(request: DeadlockRequest): Deadlock | undefined
  /** Changes options while the detector runs. */
  update(options: DeadlockDetectorOptions): void
  /** Closes the stream to the other store. */
  close(): void
}

const deadlockDetectorDepsCheck = is.object<DeadlockDetectorDeps>({
  clock: is.clock,
  link: deadlockLinkCheck,
  telemetry: is.telemetry,
})
const deadlockDetectorOptionsCheck = is.options<DeadlockDetectorOptions>({ edgeTtlMs: is.nonNegative })
export const deadlockSearchCheck = is.implementing('DeadlockSearch', 'detect', 'cleanUpWaitFor')

/** Creates the deadlock detector of one store. */
export function createDeadlockDetector(
  deps: DeadlockDetectorDeps,
  options: DeadlockDetectorOptions = {},
): DeadlockDetector {
  checkArgument('deps', deps, deadlockDetectorDepsCheck)
  checkArgument('options', options, deadlockDetectorOptionsCheck)
  const { clock, link, telemetry } = deps
  const tasks = telemetry.counter({
    name: 'tikv_lock_manager_task_counter',
    help: 'Tasks of the waits for locks and of the deadlock detector.',
    labels: ['type'],
  })
  const errors = telemetry.counter({
    name: 'tikv_lock_manager_error_counter',
    help: 'Deadlocks, and requests that the deadlock detector could not send.',
    labels: ['type'],
  })
  const leads = telemetry.gauge({
    name: 'tikv_lock_manager_detector_leader_heartbeat',
    help: '1 on the store that searches for deadlocks, 0 on the others.',
  })
  const graph = new WaitForGraph(options)
  const led = new Set<RegionId>()
  /** The first region, if it is led here. */
  let firstId: RegionId | undefined
  let onDeadlock = (_deadlock: Deadlock) => {}
  const stream = new LeaderStream({ link, errors, onDeadlock: (deadlock) => found(deadlock) })
  leads.set(0)

  function found(deadlock: Deadlock): void {
    errors.add(1, 'deadlock')
    onDeadlock(deadlock)
  }

  /** To be called when a region, or whether it is led here, has changed. */
  function look({ id, startKey }: Region): void {
    const isFirst = startKey.length === 0 && led.has(id)
    if (isFirst === (id === firstId)) return
    firstId = isFirst ? id : undefined
    leads.set(isFirst ? 1 : 0)
    // What is in the graph was told in another time. Those who wait will tell it again when they come back.
    graph.clear()
    stream.reset()
  }

  function serve(request: DeadlockRequest): Deadlock | undefined {
    assert(firstId !== undefined, 'only the leader of the first region searches for deadlocks')
    tasks.add(1, request.type.replaceAll('-', '_'))
    if (request.type === 'detect') return graph.detect(request.edge, clock.now())
    if (request.type === 'clean-up') graph.cleanUp(request.startTs)
    else graph.cleanUpWaitFor(request.edge)
    return undefined
  }

  function tell(request: DeadlockRequest): void {
    if (firstId === undefined) {
      stream.send(request)
      return
    }
    const deadlock = serve(request)
    if (deadlock !== undefined) found(deadlock)
  }

  return {
    observer: {
      onBeginLeading(region) {
        led.add(region.id)
        look(region)
      },
      onEndLeading(region) {
        led.delete(region.id)
        look(region)
      },
      // A split or a merge can make another region the first one.
      onRegionChange: ({ region }) => look(region),
    },
    get isLeader() {
      return firstId !== undefined
    },
    get edges() {
      return graph.edges
    },
    detect: (edge) => tell({ type: 'detect', edge }),
    cleanUpWaitFor: (edge) => tell({ type: 'clean-up-wait-for', edge }),
    listen(listener) {
      onDeadlock = listener
    },
    serve,
    update({ edgeTtlMs }) {
      if (edgeTtlMs !== undefined) graph.edgeTtlMs = edgeTtlMs
    },
    close: () => stream.reset(),
  }
}
