import type { ClusterId, PlacementDriver, Rpc, StoreId } from '@stratakv/core'
import { GrpcSetupError } from '../grpc-setup-error.ts'
import { performHandshake } from './store-connection.ts'

/**
 * Checks that a store that is about to register `address` does not run at the address that PD has for it. Call it
 * before the store listens. A store that cannot be reached counts as stopped.
 *
 * @throws GRPC_DUPLICATE_STORE, and errors of the PD client
 */
export async function checkStoreIsStopped(
  deps: { readonly rpc: Rpc; readonly placementDriver: PlacementDriver },
  store: { readonly clusterId: ClusterId; readonly storeId: StoreId; readonly address: string },
): Promise<void> {
  const { rpc, placementDriver } = deps
  const { clusterId, storeId } = store
  const registered = (await placementDriver.isBootstrapped()) ? await placementDriver.store(storeId) : undefined
  if (registered === undefined || registered.address === store.address || registered.address.endsWith(':0')) return
  if (await isStoreRunning(rpc, { clusterId, storeId, address: registered.address }))
    throw new GrpcSetupError(
      'GRPC_DUPLICATE_STORE',
      `store ${storeId} is already running at ${registered.address}, so this data directory is a copy. To move the store, stop it first. To add a store, start it with an empty data directory`,
    )
}

/** True if the store with this ID responds at `address`, given as `host:port`. Never rejects. */
export function isStoreRunning(
  rpc: Rpc,
  {
    clusterId,
    storeId,
    address,
  }: { readonly clusterId: ClusterId; readonly storeId: StoreId; readonly address: string },
): Promise<boolean> {
  return performHandshake(rpc, address, { clusterId, from: 0, to: storeId }).then(
    () => true,
    () => false,
  )
}
