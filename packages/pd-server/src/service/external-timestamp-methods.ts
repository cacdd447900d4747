import type { MethodBinding } from '@stratakv/core'
import { pdMethods } from '@stratakv/proto'
import { ErrorType, GetExternalTimestampResponse, SetExternalTimestampResponse } from '@stratakv/proto/pdpb'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { bindCall, HeaderError } from './pd-call.ts'

const recordName = '/stratakv/external-timestamp'

/**
 * TiDB's `tidb_external_ts`, with which a replication tool tells readers up to where its data is complete. TiDB 6.4 reads it
 * for every SHOW VARIABLES (pd v6.4.0, server/grpc_service.go).
 */
export function externalTimestampBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  const read = async () => {
    const { text = '', revision = 0 } =
      (await pd.records.read(recordName)).find(({ name }) => name === recordName) ?? {}
    return { timestamp: /^\d{1,20}$/.test(text) ? BigInt.asUintN(64, BigInt(text)) : 0n, revision }
  }

  const advance = async (timestamp: bigint) => {
    if (timestamp > (await pd.timestamps(1)))
      throw new HeaderError(ErrorType.INVALID_VALUE, `the external timestamp ${timestamp} is in the future`)
    for (let current = await read(); current.timestamp !== timestamp; current = await read()) {
      if (timestamp < current.timestamp)
        throw new HeaderError(
          ErrorType.INVALID_VALUE,
          `the external timestamp cannot go back from ${current.timestamp}`,
        )
      if (await pd.records.replace(recordName, current.revision, `${timestamp}`)) break
    }
    return {}
  }

  return [
    bindCall(pd, pdMethods.getExternalTimestamp, GetExternalTimestampResponse, 'bootstrapped', async () => ({
      timestamp: (await read()).timestamp,
    })),
    bindCall(pd, pdMethods.setExternalTimestamp, SetExternalTimestampResponse, 'bootstrapped', ({ timestamp }) =>
      advance(timestamp),
    ),
  ]
}
