import type { StoreStats } from '@stratakv/core'
import { StoreProber } from '@stratakv/grpc/transport'
import type { InternalStore } from '../contracts/internal-store.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'
import { productVersion } from '../runtime/version.ts'

/** With 30% packet loss, five of six probes then lose a packet. */
const requestsPerProbe = 5

/** The fields of a store's heartbeat that PD's health checks need, and that only the node as a whole knows. */
export class HealthStats {
  readonly #runtime: NodeRuntime
  readonly #pdMemberId: number | undefined
  #flowController: InternalStore['flowController']
  #prober: StoreProber | undefined
  #isClosed = false

  constructor(runtime: NodeRuntime, { pdMemberId }: { readonly pdMemberId: number | undefined }) {
    this.#runtime = runtime
    this.#pdMemberId = pdMemberId
  }

  /** Call it when the store listens. With a custom transport, the other stores do not respond to the probes. */
  startProbes(store: InternalStore): void {
    const { parts, context } = this.#runtime
    if (this.#isClosed || parts.transport !== undefined) return
    const intervalMs = context.config.current['raftstore.pd-store-heartbeat-tick-interval'] / 2
    this.#prober ??= new StoreProber(store, store, intervalMs, requestsPerProbe)
  }

  /** Adds to the heartbeats whether `flowController` throttles writes. */
  observe(flowController: InternalStore['flowController']): void {
    this.#flowController = flowController
  }

  read(): Partial<StoreStats> {
    const { bytesPerSecond = Number.POSITIVE_INFINITY, discardRatio = 0 } = this.#flowController?.limits ?? {}
    return {
      release: productVersion,
      isThrottled: bytesPerSecond !== Number.POSITIVE_INFINITY || discardRatio > 0,
      ...(this.#pdMemberId !== undefined && { pdMemberId: this.#pdMemberId }),
      ...(this.#prober !== undefined && { probes: this.#prober.results, slowProbes: this.#prober.slowStores }),
    }
  }

  close(): void {
    this.#isClosed = true
    this.#prober?.close()
  }
}
