import type { Clock, Logger, PlacementDriver, Random, Rpc, Telemetry } from '@stratakv/core'
import { GrpcTransport } from '@stratakv/grpc/transport'
import type { Config } from '../config/keys.ts'

export interface StoreTransportDeps {
  readonly rpc: Rpc
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly logger: Logger
  /** Resolves the addresses of other stores. */
  readonly placementDriver: PlacementDriver
}

/** Creates the gRPC transport to other stores, with the limits of the `server.*` keys. */
export function createStoreTransport(
  deps: StoreTransportDeps,
  self: { readonly clusterId: bigint; readonly storeId: number },
  config: Config,
): GrpcTransport {
  const { placementDriver, logger } = deps
  return new GrpcTransport(
    {
      ...deps,
      resolve: async (storeId) => {
        const store = await placementDriver.store(storeId)
        if (store === undefined || store.state === 'tombstone')
          throw new Error(`store ${storeId} is not in the cluster`)
        return store.address
      },
      onError: (storeId, error) =>
        logger.warn('failed to send Raft messages to a store', { storeId, error: error.message }),
      onShutdown: (storeId) => logger.info('another store is shutting down', { storeId }),
    },
    {
      ...self,
      maxQueueCount: config['server.raft-client-queue-size'],
      maxBatchCount: config['server.raft-msg-max-batch-size'],
      maxConcurrentSnapshotSends: config['server.concurrent-send-snap-limit'],
      maxConcurrentSnapshotReceives: config['server.concurrent-recv-snap-limit'],
      snapshotBytesPerSecond: config['server.snap-max-write-bytes-per-sec'],
    },
  )
}
