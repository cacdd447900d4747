import {
  type Clock,
  InvalidArgumentError,
  type Region,
  type RegionId,
  type RegionObserver,
  type Telemetry,
  type WaitForEdge,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import {
  type DeadlockClient,
  type DeadlockRequest,
  type DeadlockServer,
  deadlockClientCheck,
} from './deadlock-client.ts'
import { LeaderStream } from './leader-stream.ts'
import { type Deadlock, WaitForGraph } from './wait-for-graph.ts'

/** The components that a deadlock detector uses. */
export interface DeadlockDetectorDeps {
  readonly clock: Clock
  /** Connects to the detectors of other stores. Omit it if there are none. */
  readonly client?: DeadlockClient
  readonly telemetry: Telemetry
  /** See `WaitForGraphOptions.partitionOf`. */
  readonly partitionOf?: ((key: Uint8Array) => number) | undefined
}

/**
 * An edge expires because the request that removes it can be lost. A wait that lasts longer registers its edge again, so
 * detection does not depend on any store's wait timeout, and recovers from lost requests and leader changes.
 */
const edgeTtlMs = 1_000
export const edgeRefreshIntervalMs = edgeTtlMs / 2

/** Receives the wait-for edges of this store. */
export interface DeadlockDetection {
  /**
   * Registers a wait. If it closes a cycle, the listener is called, either immediately or when the detector leader
   * responds. If the detector has a `client`, the edge expires after a second, so the waiter manager repeats the call every 500 ms.
   */
  detect(edge: WaitForEdge): void
  /** Removes a wait that has ended. */
  cleanUpWaitFor(edge: WaitForEdge): void
  /** Sets the callback for deadlocks caused by waits on this store. Call it once, before `detect`. */
  listen(onDeadlock: (deadlock: Deadlock) => void): void
}

/**
 * Detects deadlocks among the transactions of a cluster. The wait-for graph lives on the detector leader: the store
 * that leads the first region, the one with the empty start key. The other stores send their wait-for edges to it.
 * A store that finds no leader detects the deadlocks among its own waits.
 */
export interface DeadlockDetector extends DeadlockDetection, DeadlockServer {
  /** Tracks whether the store leads the first region. Register it with the store if there are several stores. */
  readonly observer: RegionObserver
  /** True if this store is the detector leader. Otherwise, streams from other stores must be rejected or closed. */
  readonly isLeader: boolean
  /** The wait-for edges that this detector holds, for diagnostics. The detector leader has those of the whole cluster. */
  readonly edges: readonly WaitForEdge[]
  /** Handles a request from another store and returns the deadlock it caused, if any. */
  serve(request: DeadlockRequest): Deadlock | undefined
  /** Closes the stream to the detector leader. */
  close(): void
}

const deadlockDetectorDepsCheck = is.object<DeadlockDetectorDeps>({
  clock: is.clock,
  client: is.optional(deadlockClientCheck),
  telemetry: is.telemetry,
  partitionOf: is.optional(is.function),
})
export const deadlockDetectionCheck = is.implementing('DeadlockDetection', 'detect', 'cleanUpWaitFor', 'listen')

/**
 * Creates the deadlock detector of one store, usually for {@link createWaiterManager}.
 *
 * @example
 * ```ts
 * import { emptyBytes, noTelemetry, systemClock } from '@stratakv/core'
 * import { createDeadlockDetector, createWaiterManager } from '@stratakv/pessimistic-lock'
 *
 * const deps = { clock: systemClock(), telemetry: noTelemetry() }
 * const waits = createWaiterManager({ ...deps, detector: createDeadlockDetector(deps) })
 *
 * const wait = { deadline: Infinity, isFirstLock: false, tag: emptyBytes }
 * void waits.wait({ ...wait, startTs: 1n, lockTs: 2n, key: Uint8Array.of(2) })
 * const second = waits.wait({ ...wait, startTs: 2n, lockTs: 1n, key: Uint8Array.of(1) })
 * console.log((await second).type) // deadlock
 * waits.close()
 * ```
 */
export function createDeadlockDetector(deps: DeadlockDetectorDeps): DeadlockDetector {
  checkArgument('deps', deps, deadlockDetectorDepsCheck)
  const { clock, client, telemetry } = deps
  const tasks = telemetry.counter({
    name: 'tikv_lock_manager_task_counter',
    help: 'Tasks of the waiter manager and the deadlock detector.',
    labels: ['type'],
  })
  const errors = telemetry.counter({
    name: 'tikv_lock_manager_error_counter',
    help: 'Deadlocks, and requests that the deadlock detector could not send.',
    labels: ['type'],
  })
  const leaderGauge = telemetry.gauge({
    name: 'tikv_lock_manager_detector_leader_heartbeat',
    help: '1 on the deadlock detector leader, 0 on other stores.',
  })
  const graph = new WaitForGraph({ ...(client && { edgeTtlMs }), partitionOf: deps.partitionOf })
  const leaderRegionIds = new Set<RegionId>()
  /** ID of the first region if this store is its leader; otherwise `undefined`. */
  let firstRegionId: RegionId | undefined
  let onDeadlock: ((deadlock: Deadlock) => void) | undefined
  const stream = client && new LeaderStream({ client, errors, onDeadlock: reportDeadlock, onUnsent: serveOwn })
  leaderGauge.set(0)

  function reportDeadlock(deadlock: Deadlock): void {
    errors.add(1, 'deadlock')
    if (onDeadlock === undefined)
      throw new InvalidArgumentError('detector', 'found a deadlock, but listen was not called')
    onDeadlock(deadlock)
  }

  /** Call when a region or its leadership has changed. */
  function updateRole({ id, startKey }: Region): void {
    const leadsFirstRegion = startKey.length === 0 && leaderRegionIds.has(id)
    if (leadsFirstRegion === (id === firstRegionId)) return
    firstRegionId = leadsFirstRegion ? id : undefined
    leaderGauge.set(leadsFirstRegion ? 1 : 0)
    // Any edges in the graph date from before this role change and are stale. Waiters register their edges again.
    graph.clear()
    stream?.reset()
  }

  function serve(request: DeadlockRequest): Deadlock | undefined {
    tasks.add(1, request.type.replaceAll('-', '_'))
    if (request.type === 'detect') return graph.detect(request.edge, clock.now())
    if (request.type === 'clean-up') graph.cleanUp(request.startTs)
    else graph.cleanUpWaitFor(request.edge)
    return undefined
  }

  function submit(request: DeadlockRequest): void {
    if (stream === undefined || firstRegionId !== undefined) {
      serveOwn(request)
      return
    }
    // The edge is in this store's graph if there was no leader when its wait began.
    if (request.type === 'clean-up-wait-for') graph.cleanUpWaitFor(request.edge)
    stream.send(request)
  }

  function serveOwn(request: DeadlockRequest): void {
    const deadlock = serve(request)
    if (deadlock !== undefined) reportDeadlock(deadlock)
  }

  return {
    observer: {
      onBecomeLeader(region) {
        leaderRegionIds.add(region.id)
        updateRole(region)
      },
      onLoseLeadership(region) {
        leaderRegionIds.delete(region.id)
        updateRole(region)
      },
      // A split or a merge can make another region the first one.
      onRegionChange: ({ region }) => updateRole(region),
    },
    get isLeader() {
      return firstRegionId !== undefined
    },
    get edges() {
      return graph.edges
    },
    detect: (edge) => submit({ type: 'detect', edge }),
    cleanUpWaitFor: (edge) => submit({ type: 'clean-up-wait-for', edge }),
    listen(listener) {
      if (onDeadlock !== undefined)
        throw new InvalidArgumentError('detector', 'already has a listener: create a detector for each waiter manager')
      onDeadlock = listener
    },
    serve,
    close: () => stream?.reset(),
  }
}
