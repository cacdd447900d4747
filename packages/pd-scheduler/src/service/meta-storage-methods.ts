import { type MethodBinding, unary } from '@stratakv/core'
import { metaStorageMethods } from '@stratakv/proto'
import { GetResponse, ResponseHeader } from '@stratakv/proto/meta-storagepb'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { checkForwarding } from './pd-call.ts'

/**
 * PD's meta storage service. Newer clients read settings from it at startup and use defaults for missing keys. Without
 * this RPC, each client would first retry for five seconds. Writes are not supported, so the response is always empty.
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
