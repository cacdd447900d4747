import { apiVersionNamed, keyspaceRange } from '@stratakv/api-v2'
import { firstKeyFrom, keyspaceBounds } from '@stratakv/client/internal'
import { backupSource, keyspaceDeletionRecords } from '@stratakv/cluster-records'
import { compareBytes, InvalidArgumentError, type KeyRange, RpcStatusError, rpcStatus, sleep } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { peerToMessage, tikvMethods } from '@stratakv/proto'
import { APIVersion, Context, DeleteRangeRequest, RawDeleteRangeRequest } from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { AdminError } from '../admin-error.ts'
import { type RemoteCluster, remoteClusterCheck } from '../backup/cluster-connection.ts'
import { detectApiVersion } from '../backup/key-router.ts'
import { KeyspaceCatalog, keyspaceStates } from '../backup/keyspace-catalog.ts'
import { type AdminConnection, connectAdmin } from './admin-connection.ts'

/** A store notices a new state within 2 s, and a request that it has admitted before may wait for 6 s more. */
const stateDelayMs = 8000
/** While a backup needs the history, a store deletes a region's keys one by one. */
const requestTimeoutMs = 600_000
const retryDelayMs = 500
const maxAttemptCount = 120

/**
 * Deletes a keyspace for good: disables it, aborts its transactions, archives it, deletes its keys, and makes it a
 * tombstone. It starts from any state, so repeating it resumes it, and PD reports it as unfinished meanwhile. The name
 * and the ID are never reused. It leaves the grants of access control alone.
 *
 * @throws InvalidArgumentError, ADMIN_DELETION_INCOMPLETE if a region is unavailable, or an error of the client
 */
export async function deleteKeyspace(cluster: RemoteCluster, name: string): Promise<void> {
  checkArgument('cluster', cluster, remoteClusterCheck)
  checkArgument('name', name, is.nonEmptyString)
  await using connection = connectAdmin(cluster)
  const { clock, client } = connection
  const catalog = new KeyspaceCatalog({ ...connection, keepRetrying: () => false })
  const keyspace = (await catalog.list()).find((each) => each.name === name)
  if (keyspace === undefined || keyspace.id === 0)
    throw new InvalidArgumentError(
      'name',
      keyspace ? 'cannot be DEFAULT, which always exists' : `is not a keyspace: ${name}`,
    )
  const advanceTo = async (state: (typeof keyspaceStates)[number]) => {
    if (keyspaceStates.indexOf(keyspace.state) < keyspaceStates.indexOf(state))
      await catalog.put({ ...keyspace, state })
  }
  // The state does not show that a deletion has begun, because a keyspace can also be archived to be kept.
  const record = keyspaceDeletionRecords.of(keyspace.id)
  const { records } = connection.placementDriver
  await record.replace(records, 0, name)

  // With API V1, a keyspace has no keys, and those with its prefix belong to somebody else.
  if (apiVersionNamed(await detectApiVersion({ v1: client })).hasKeyspaces) {
    // Once it is archived, nobody can enable it while its keys are being deleted.
    await advanceTo('archived')
    if (keyspace.state !== 'tombstone') await sleep(clock, stateDelayMs)
    await client.resolveLocksBefore(await client.timestamp(), keyspaceRange('txn', keyspace.id), { force: true })
    for (const mode of ['raw', 'txn'] as const) {
      const { prefix: start, end } = keyspaceBounds(mode, keyspace.id)
      await deleteRange(connection, mode, { start, end })
    }
  }
  await advanceTo('tombstone')

  await record.write(records, undefined)
}

async function deleteRange(connection: AdminConnection, mode: 'raw' | 'txn', { start, end }: KeyRange): Promise<void> {
  let attemptCount = 0
  for (let from = start; compareBytes(from, end) < 0;) {
    const outcome = await deleteInFirstRegion(connection, mode, { start: from, end })
    if (typeof outcome !== 'string') [from, attemptCount] = [outcome, 0]
    else if (++attemptCount < maxAttemptCount) await sleep(connection.clock, retryDelayMs)
    else
      throw new AdminError(
        'ADMIN_DELETION_INCOMPLETE',
        `cannot delete all keys: ${outcome}. Run the command again to resume`,
      )
  }
}

/** Returns the end of what it has deleted, or the reason why it has failed. */
async function deleteInFirstRegion(
  { placementDriver, rpc }: AdminConnection,
  mode: 'raw' | 'txn',
  { start: startKey, end }: KeyRange,
): Promise<Uint8Array | string> {
  const route = await placementDriver.regionByKey(encodeBytes(startKey))
  const store = route?.leader && (await placementDriver.store(route.leader.storeId))
  if (!store) return 'a region has no leader'

  const { id: regionId, epoch: regionEpoch, endKey: regionEnd } = route.region
  const endKey = regionEnd.length > 0 && compareBytes(regionEnd, encodeBytes(end)) < 0 ? firstKeyFrom(regionEnd) : end
  const peer = peerToMessage(route.leader!)
  const context = Context.create({
    regionId,
    regionEpoch,
    peer,
    apiVersion: APIVersion.V2,
    requestSource: backupSource,
  })
  const [fields, options] = [{ context, startKey, endKey }, { timeoutMs: requestTimeoutMs }]

  try {
    const { regionError, error } = await (mode === 'raw'
      ? rpc.unary(store.address, tikvMethods.rawDeleteRange, RawDeleteRangeRequest.create(fields), options)
      : rpc.unary(store.address, tikvMethods.kvDeleteRange, DeleteRangeRequest.create(fields), options))
    return regionError === undefined && error === '' ? endKey : `region ${regionId}: ${error || regionError!.message}`
  } catch (error) {
    if (!(error instanceof RpcStatusError) || error.status === rpcStatus.permissionDenied) throw error
    return `store ${store.id}: ${error.message}`
  }
}
