import type { KvEngine, RaftLogEngine, RegionId } from '@stratakv/core'
import { RaftLogMismatchError } from '../errors.ts'
import { storeIdentKey } from '../keys.ts'
import { decodeStoreIdent, encodeStoreIdent } from '../state-records.ts'

/** Where the log engine keeps the identity of its store, as TiKV's raft_log_engine does. No region has the id 0. */
const ownerRegionId: RegionId = 0
const ownerKey: Uint8Array = Uint8Array.of(0x01)

/**
 * Checks that the Raft log and the data belong to the same store. Another store's log might appear to continue where
 * this data ends, but its votes and entries belong to other peers. A log without an owner gets this store's identity.
 * An engine without a store ident is not checked.
 *
 * @throws RaftLogMismatchError, StateRecordError
 */
export async function claimLog(engine: KvEngine, logEngine: RaftLogEngine): Promise<void> {
  const own = await engine.get('default', storeIdentKey)
  if (own === undefined) return
  const owner = await logEngine.get(ownerRegionId, ownerKey)
  const identity = decodeStoreIdent(storeIdentKey, own)
  if (owner === undefined) {
    const value = encodeStoreIdent(identity)
    await logEngine.write([{ type: 'put', regionId: ownerRegionId, key: ownerKey, value }], { sync: true })
    return
  }
  const { clusterId, storeId } = decodeStoreIdent(ownerKey, owner)
  if (clusterId !== identity.clusterId || storeId !== identity.storeId) {
    throw new RaftLogMismatchError(identity, { clusterId, storeId })
  }
}
