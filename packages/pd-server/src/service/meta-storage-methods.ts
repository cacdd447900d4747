import { type MethodBinding, unary } from '@stratakv/core'
import { metaStorageMethods } from '@stratakv/proto'
import { GetResponse, ResponseHeader } from '@stratakv/proto/meta-storagepb'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { checkForwarding } from './pd-call.ts'

/**
 * PD's meta storage service. Newer clients read settings from it at startup and use defaults for missing keys. If the
 * Get RPC were missing, each client would retry it for five seconds at startup. Writes are not supported, so Get never
 * returns any keys.
 */
export function metaStorageBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  return [
    unary(metaStorageMethods.get, (_request, call) => {
      // PD's Go client sends no header here, so there is no cluster ID to check.
      checkForwarding(pd, call)
      return GetResponse.create({ header: ResponseHeader.create({ clusterId: pd.id }) })
    }),
  ]
}
