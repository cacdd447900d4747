import { GrpcTransport, StoreProber } from '@stratakv/grpc/transport'
import { defineModule, type Module } from '@stratakv/server'
import type { PdMachine } from '../world/pd-machine.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import type { StoreMachine } from '../world/simulated-store.ts'

const probeIntervalMs = 5000

/** A store and the PD member that stops and starts with it, as in a node of `stratakv server --join`. */
export class ClusterNode {
  readonly store: StoreMachine
  /** `undefined` beyond the first three nodes. */
  readonly pd: PdMachine | undefined

  /** PD must have started. */
  constructor(cluster: SimulatedCluster, index: number) {
    this.store = cluster.machines[index]!
    this.pd = cluster.pdMachines[index]
    this.store.modules.push(nodeStats(this.pd?.member?.self.id))
  }

  start(): void {
    void this.pd?.start()
    this.store.start()
  }

  async shutDown(): Promise<void> {
    await this.store.close()
    this.pd?.crash()
  }
}

/** Adds to a store's heartbeats what it would report with an embedded PD member and the gRPC transport. */
function nodeStats(pdMemberId: number | undefined): Module<void> {
  return defineModule({
    name: 'node-stats',
    setup(node) {
      let prober: StoreProber | undefined
      const stats = () => ({
        ...(pdMemberId !== undefined && { pdMemberId }),
        ...(prober && { probes: prober.results }),
      })
      node.intercept({ storeStats: (next) => () => ({ ...next(), ...stats() }) })
      node.beforeStart((store) => {
        // It carries no messages, and only responds to the probes.
        const transport = new GrpcTransport({ ...node, rpc: store.rpc, resolve: async () => '' }, store)
        transport.start({ onMessage() {}, async onSnapshot() {}, onUnreachable() {} })
        node.service(transport.methods)
        prober = new StoreProber(store, store, probeIntervalMs)
        node.defer(() => prober?.close())
      })
    },
  })
}
