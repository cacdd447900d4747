import { type MaybePromise, MiB, maxTimestamp } from '@stratakv/core'
import {
  Context,
  GetRequest,
  type GetResponse,
  IsolationLevel,
  RawGetRequest,
  type RawGetResponse,
} from '@stratakv/proto/kvrpcpb'
import type { CommandCall, CommandHandler, CommandRequest } from '@stratakv/server'
import type { MeteredCommand } from './metered-commands.ts'
import type { Tenant } from './tenant.ts'

// A deletion writes a tombstone, which takes space until GC, whether or not the key exists. So deletions count against the
// quota, but a tenant must still be able to get below it:
//
// - At the quota, writes of values are rejected.
// - Somewhat above it, a deletion is admitted only if it frees space: at least half of its bytes are keys that exist. A key
//   can be deleted only once, since it cannot be written again, so the tombstones are bounded by the tenant's data.
//   In a prewrite all of them must exist, because the client could commit only the others, again and again.

/** The store's handlers of point reads, beneath this module. */
export interface PointReads {
  rawGet?: CommandHandler<RawGetRequest, RawGetResponse>
  kvGet?: CommandHandler<GetRequest, GetResponse>
}

/** How far deletions may exceed the quota before their keys are looked up. */
const marginBytes = (quotaBytes: number) => Math.max(quotaBytes / 10, MiB(1))

/** Returns the reason to reject a request, if the tenant's size quota is one. */
export function quotaRejection<Req extends CommandRequest>(
  reads: PointReads,
  { name, estimatedBytes, quotaBytes }: Tenant,
  metered: MeteredCommand<Req>,
  request: Req,
  call: CommandCall,
): MaybePromise<string | undefined> {
  if (estimatedBytes < quotaBytes) return undefined
  const reached = `keyspace ${name} has reached its size quota of ${quotaBytes} bytes`
  if (metered.addsData?.(request)) return `${reached}: delete data, or ask an operator to raise it`
  if (metered.deletedKeys === undefined || estimatedBytes < quotaBytes + marginBytes(quotaBytes)) return undefined

  // A batch of a deleting transaction may only lock or check keys.
  const keys = metered.deletedKeys(request)
  if (keys.length === 0) return undefined

  const deletedBytes = keys.reduce((sum, { length }) => sum + length, 0)
  return hasExistingKeys(reads, request, call, keys, 'mutations' in request ? deletedBytes : deletedBytes / 2).then(
    (freesSpace) =>
      freesSpace
        ? undefined
        : `${reached}, and this write would free no space: delete keys that exist or a range, or ask an operator to raise it`,
  )
}

/** True if the distinct keys that have a value add up to `minBytes`. */
async function hasExistingKeys(
  reads: PointReads,
  request: CommandRequest,
  call: CommandCall,
  keys: readonly Uint8Array[],
  minBytes: number,
): Promise<boolean> {
  // The client's other options could make the read fail where the write does not. Read committed ignores locks.
  const { regionId, regionEpoch, peer, apiVersion } = request.context ?? Context.create()
  const context = Context.create({ regionId, regionEpoch, peer, apiVersion, isolationLevel: IsolationLevel.RC })
  const isTransactional = 'mutations' in request
  let existingBytes = 0

  // One key at a time, because the values may be large.
  for (const key of new Map(keys.map((each) => [Buffer.from(each).toString('latin1'), each])).values()) {
    const { regionError, error, notFound } = isTransactional
      ? await reads.kvGet!(GetRequest.create({ context, key, version: maxTimestamp }), call)
      : await reads.rawGet!(RawGetRequest.create({ context, key }), call)
    // The write gets the same error, which tells the client where to retry.
    if (regionError !== undefined) return true
    if (!error && !notFound) existingBytes += key.length
    if (existingBytes >= minBytes) return true
  }
  return false
}
