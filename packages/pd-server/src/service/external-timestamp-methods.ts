import { externalTimestampRecord } from '@stratakv/cluster-records'
import type { MethodBinding } from '@stratakv/core'
import { pdMethods } from '@stratakv/proto'
import { ErrorType, GetExternalTimestampResponse, SetExternalTimestampResponse } from '@stratakv/proto/pdpb'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { bindCall, HeaderError } from './pd-call.ts'

/**
 * TiDB's `tidb_external_ts`, with which a replication tool tells readers up to where its data is complete. TiDB 6.4 reads it
 * for every SHOW VARIABLES (pd v6.4.0, server/grpc_service.go).
 */
export function externalTimestampBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  const read = async () => {
    const stored = await externalTimestampRecord.readRaw(pd.records)
    // A malformed record counts as unset, because an error would fail every SHOW VARIABLES.
    const timestamp = (stored && externalTimestampRecord.tryDecode(stored.text)) ?? 0n
    return { timestamp, revision: stored?.revision ?? 0 }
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
      if (await externalTimestampRecord.replace(pd.records, current.revision, timestamp)) break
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
