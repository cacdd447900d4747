import type { Clock, ClusterId, Logger, Random, Rpc, Telemetry } from '@stratakv/core'
import { withComponent } from '@stratakv/core/internal'
import { PdClient, type PdClientOptions, PdUnavailableError } from './pd-client.ts'

/** If PD has not responded after this time, a warning is logged. */
const warnAfterMs = 2000

/** Dependencies of a connection to PD. The caller owns `rpc` and closes it. */
export interface AwaitPlacementDriverDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly telemetry?: Telemetry
  /** Aborted when the node begins to shut down. Calls then no longer wait for a PD that has stopped. */
  readonly closing?: AbortSignal
}

/**
 * Waits indefinitely until PD responds, and resolves to the cluster id. There is no timeout, because after a site-wide
 * power failure a store may start before PD, and would stay down if it gave up.
 *
 * @param endpoints PD addresses, each as `host:port`
 * @param signal aborts the wait, which then rejects with RpcStatusError CANCELLED
 * @param expectedId the cluster that the node's data belongs to, if known. Endpoints of other clusters are skipped.
 * @throws PdClusterMismatchError when all endpoints belong to other clusters
 */
export async function awaitPlacementDriver(
  deps: AwaitPlacementDriverDeps,
  endpoints: readonly string[],
  signal?: AbortSignal,
  expectedId?: ClusterId,
): Promise<ClusterId> {
  const { client } = new PdConnection(deps, { endpoints, clusterId: expectedId, maxBackoffMs: warnAfterMs })
  const logger = withComponent(deps.logger, 'pd-client')

  let isWaiting = false
  try {
    for (;;) {
      try {
        const clusterId = await client.clusterId(signal === undefined ? {} : { signal })
        if (isWaiting) logger.info('connected to PD')
        return clusterId
      } catch (error) {
        if (!(error instanceof PdUnavailableError)) throw error
        if (!isWaiting)
          logger.warn('cannot connect to PD; retrying until it responds', { endpoints, error: error.message })
        isWaiting = true
      }
    }
  } finally {
    client.close()
  }
}

/** A node's network connection to PD. */
export class PdConnection {
  /** The owner of this connection must close the client. */
  readonly client: PdClient
  #startup: { readonly isCancelled: () => boolean; hasWarned: boolean } | undefined

  constructor(deps: AwaitPlacementDriverDeps, options: PdClientOptions) {
    const { rpc, clock, random } = deps
    const logger = withComponent(deps.logger, 'pd-client')
    this.client = new PdClient(
      {
        rpc,
        clock,
        random,
        telemetry: deps.telemetry,
        closing: deps.closing,
        keepRetrying: (error) => {
          const startup = this.#startup
          if (startup === undefined || startup.isCancelled()) return false
          if (!startup.hasWarned)
            logger.warn('PD is unavailable during startup; retrying until it responds', { error: error.message })
          startup.hasWarned = true
          return true
        },
        onClusterMismatch({ endpoint, expected, got }) {
          logger.warn('skipping a PD endpoint that belongs to another cluster', {
            endpoint,
            expected: `${expected}`,
            actual: `${got}`,
          })
        },
      },
      options,
    )
  }

  /**
   * Runs a phase of the node's startup, during which every PD call is retried until PD responds. Phases must not
   * overlap.
   * @param isCancelled once this returns true, calls are no longer retried indefinitely, and fail when their normal
   * retry budget is exhausted
   */
  async withStartupRetries<T>(phase: () => Promise<T>, isCancelled: () => boolean = () => false): Promise<T> {
    this.#startup = { isCancelled, hasWarned: false }
    try {
      return await phase()
    } finally {
      this.#startup = undefined
    }
  }
}
