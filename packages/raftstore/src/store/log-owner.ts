import type { KvEngine, RaftLogChange, RaftLogEngine, RegionId } from '@stratakv/core'
import { raftLogMismatchError } from '../errors.ts'
import { storeIdentKey } from '../keys.ts'
import { decodeStoreIdent, encodeStoreIdent } from '../state-records.ts'

/**
 * Pseudo region id under which the log engine stores the store ident, as in TiKV's raft_log_engine. No real region has
 * id 0.
 */
const storeIdentRegionId: RegionId = 0
const logStoreIdentKey: Uint8Array = Uint8Array.of(0x01)

/** A change that has to be written and synced, but has no effect: it deletes a key that never exists. */
export const probeChange: RaftLogChange = { type: 'delete', regionId: storeIdentRegionId, key: Uint8Array.of(0x7d) }

/**
 * Checks that the Raft log and the data belong to the same store. Another store's log might appear to continue where
 * this data ends, but its votes and entries belong to other peers. If the log has no store ident yet, this store's
 * ident is written to it. Does nothing if the engine has no store ident.
 *
 * @throws RAFTSTORE_LOG_MISMATCH, RAFTSTORE_STATE_RECORD
 */
export async function checkLogOwner(engine: KvEngine, logEngine: RaftLogEngine): Promise<void> {
  const identRecord = await engine.get('default', storeIdentKey)
  if (identRecord === undefined) return
  const owner = await logEngine.get(storeIdentRegionId, logStoreIdentKey)
  const identity = decodeStoreIdent(storeIdentKey, identRecord)
  if (owner === undefined) {
    const value = encodeStoreIdent(identity)
    await logEngine.write([{ type: 'put', regionId: storeIdentRegionId, key: logStoreIdentKey, value }], { sync: true })
    return
  }
  const { clusterId, storeId } = decodeStoreIdent(logStoreIdentKey, owner)
  if (clusterId !== identity.clusterId || storeId !== identity.storeId) {
    throw raftLogMismatchError(identity, { clusterId, storeId })
  }
}
