import type { Clock, Region, RegionId, RegionObserver, Telemetry, WaitForEdge } from '@stratakv/core'
import { assert, checkArgument, is } from '@stratakv/core/internal'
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
  readonly client: DeadlockClient
  readonly telemetry: Telemetry
  /** See `WaitForGraphOptions.partitionOf`. */
  readonly partitionOf?: ((key: Uint8Array) => number) | undefined
}

/** Options of {@link createDeadlockDetector}. */
export interface DeadlockDetectorOptions {
  /**
   * Time after which a wait-for edge expires and is ignored. Set it to `pessimistic-txn.wait-for-lock-timeout`, the
   * longest that a wait can last. Default: 1,000 ms.
   */
  readonly edgeTtlMs?: number
}

/** Receives the wait-for edges of this store. */
export interface DeadlockDetection {
  /**
   * Registers a wait. If it closes a cycle, the listener is called, either immediately or when the detector leader
   * responds.
   */
  detect(edge: WaitForEdge): void
  /** Removes a wait that has ended. */
  cleanUpWaitFor(edge: WaitForEdge): void
  /** Sets the callback for deadlocks caused by waits on this store. */
  listen(onDeadlock: (deadlock: Deadlock) => void): void
}

/**
 * Detects deadlocks among the transactions of a cluster. The wait-for graph lives on the detector leader: the store
 * that leads the first region, the one with the empty start key. The other stores send their wait-for edges to it.
 */
export interface DeadlockDetector extends DeadlockDetection, DeadlockServer {
  /** Must be registered with the store, so that the detector can track whether the store leads the first region. */
  readonly observer: RegionObserver
  /** True if this store is the detector leader. Otherwise, streams from other stores must be rejected or closed. */
  readonly isLeader: boolean
  /** All wait-for edges in the cluster, for diagnostics. Empty unless this store is the detector leader. */
  readonly edges: readonly WaitForEdge[]
  /** Handles a request from another store and returns the deadlock it caused, if any. `isLeader` must be true. */
  serve(request: DeadlockRequest): Deadlock | undefined
  /** Changes options while the detector runs. */
  update(options: DeadlockDetectorOptions): void
  /** Closes the stream to the detector leader. */
  close(): void
}

const deadlockDetectorDepsCheck = is.object<DeadlockDetectorDeps>({
  clock: is.clock,
  client: deadlockClientCheck,
  telemetry: is.telemetry,
  partitionOf: is.optional(is.function),
})
const deadlockDetectorOptionsCheck = is.options<DeadlockDetectorOptions>({ edgeTtlMs: is.nonNegative })
export const deadlockDetectionCheck = is.implementing('DeadlockDetection', 'detect', 'cleanUpWaitFor')

/** Creates the deadlock detector of one store. */
export function createDeadlockDetector(
  deps: DeadlockDetectorDeps,
  options: DeadlockDetectorOptions = {},
): DeadlockDetector {
  checkArgument('deps', deps, deadlockDetectorDepsCheck)
  checkArgument('options', options, deadlockDetectorOptionsCheck)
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
  const graph = new WaitForGraph({ ...options, partitionOf: deps.partitionOf })
  const leaderRegionIds = new Set<RegionId>()
  /** ID of the first region if this store is its leader; otherwise `undefined`. */
  let firstRegionId: RegionId | undefined
  let onDeadlock = (_deadlock: Deadlock) => {}
  const stream = new LeaderStream({ client, errors, onDeadlock: (deadlock) => reportDeadlock(deadlock) })
  leaderGauge.set(0)

  function reportDeadlock(deadlock: Deadlock): void {
    errors.add(1, 'deadlock')
    onDeadlock(deadlock)
  }

  /** Call when a region or its leadership has changed. */
  function updateRole({ id, startKey }: Region): void {
    const leadsFirstRegion = startKey.length === 0 && leaderRegionIds.has(id)
    if (leadsFirstRegion === (id === firstRegionId)) return
    firstRegionId = leadsFirstRegion ? id : undefined
    leaderGauge.set(leadsFirstRegion ? 1 : 0)
    // Any edges in the graph date from before this role change and are stale. Waiters register their edges again when
    // they retry.
    graph.clear()
    stream.reset()
  }

  function serve(request: DeadlockRequest): Deadlock | undefined {
    assert(firstRegionId !== undefined, 'only the leader of the first region detects deadlocks')
    tasks.add(1, request.type.replaceAll('-', '_'))
    if (request.type === 'detect') return graph.detect(request.edge, clock.now())
    if (request.type === 'clean-up') graph.cleanUp(request.startTs)
    else graph.cleanUpWaitFor(request.edge)
    return undefined
  }

  function submit(request: DeadlockRequest): void {
    if (firstRegionId === undefined) {
      stream.send(request)
      return
    }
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
      onDeadlock = listener
    },
    serve,
    update(newOptions) {
      checkArgument('options', newOptions, deadlockDetectorOptionsCheck)
      graph.edgeTtlMs = newOptions.edgeTtlMs ?? graph.edgeTtlMs
    },
    close: () => stream.reset(),
  }
}
