import { rangeDeletionRecords } from '@stratakv/cluster-records'
import {
  type ClusterId,
  compareBytes,
  type FileSystem,
  type RaftLogEngine,
  type Random,
  type Region,
  type StoreId,
} from '@stratakv/core'
import { partitionPoint, toHex } from '@stratakv/core/internal'
import { regionLabelRuleJson } from '@stratakv/pd-scheduler/internal'
import { createMemberId } from './cluster.ts'
import { createDurableDirectory } from './durable-directory.ts'
import { keyspaceLabelRule } from './keyspace-boundaries.ts'
import { invalidKeyspaceError } from './keyspace-errors.ts'
import { decodeKeyspace, type Keyspace } from './keyspace-record.ts'
import { checkKeyspaceName } from './keyspaces.ts'
import { decodeMember, groupKeys } from './member/group-records.ts'
import { readApplyState } from './member/member-directory.ts'
import { readUnappliedChanges } from './member/member-raft-log.ts'
import { entrySource, readMetadataFile } from './metadata-inspection.ts'
import { metadataFileName, writeSnapshot } from './metadata-store.ts'
import {
  decodeRegion,
  decodeStore,
  encodeDecimal,
  encodeJson,
  encodeRegion,
  encodeStore,
  metadataKeys,
  PersistedValues,
} from './persisted-values.ts'

/** All metadata of a stopped PD or PD member. */
export interface SurvivingMetadata {
  readonly clusterId: ClusterId
  readonly isBootstrapped: boolean
  /** Orders the survivors of one cluster, the newest last: the time of the last rebuild, the Raft term and the index. */
  readonly position: readonly [rebuiltAtMs: number, term: number, index: number]
  /** The end of the id allocation window. */
  readonly highestId: number
  /** The end of the TSO window, in Unix ms. */
  readonly highestTimestampMs: number
  /** The client URLs of all members of its group; empty for a standalone PD. */
  readonly memberUrls: readonly string[]
  readonly entries: ReadonlyMap<string, Uint8Array>
}

/**
 * Reads the metadata in a PD directory, without changing it. For a member, pass a copy of its Raft log: all entries
 * in it are applied, because the member may not have learned which of them were committed.
 *
 * @returns `undefined` if there is no metadata, or if the member has not joined a cluster
 * @throws PD_METADATA_CORRUPTION, PD_METADATA_VERSION, PD_METADATA_VALUE
 */
export async function readSurvivingMetadata(
  fs: FileSystem,
  directory: string,
  logEngine?: RaftLogEngine,
): Promise<SurvivingMetadata | undefined> {
  const path = `${directory}/${metadataFileName}`
  const entries = (await readMetadataFile(fs, path))?.state
  if (!entries?.has(metadataKeys.clusterId)) return undefined

  const source = entrySource(path, entries)
  let { term, index } = readApplyState(source)
  for (const entry of logEngine === undefined || index === 0 ? [] : await readUnappliedChanges(logEngine, index)) {
    ;({ term, index } = entry)
    for (const { key, value } of entry.changes) value === undefined ? entries.delete(key) : entries.set(key, value)
  }

  const values = new PersistedValues(source)
  return {
    clusterId: values.decimal(metadataKeys.clusterId)!,
    isBootstrapped: entries.has(metadataKeys.bootstrapTime),
    position: [values.safeInteger(metadataKeys.rebuildTime) ?? 0, term, index],
    highestId: values.safeInteger(metadataKeys.idWindowEnd) ?? 0,
    highestTimestampMs: values.safeInteger(metadataKeys.tsoWindowEnd) ?? 0,
    memberUrls: values.decodeAll(groupKeys.memberPrefix, decodeMember).flatMap(({ clientUrls }) => clientUrls),
    entries,
  }
}

/** The input of {@link rebuildMetadata}. */
export interface MetadataRebuild {
  readonly clusterId: ClusterId
  /** The entries of the newest {@link SurvivingMetadata}; empty if none has survived. */
  readonly entries: ReadonlyMap<string, Uint8Array>
  /** All ids and etcd revisions of the new PD are greater than this. */
  readonly idFloor: number
  /** All timestamps of the new PD are later than this, in Unix ms. It must exceed the floor of any earlier rebuild. */
  readonly timestampFloorMs: number
  /** The surviving stores with their replicas, which may be stale. */
  readonly stores: readonly { readonly id: StoreId; readonly regions: readonly Region[] }[]
  /** The keyspaces to keep. One that has no record and no `name` is named `recovered-<id>`. */
  readonly keyspaces: readonly { readonly id: number; readonly name?: string | undefined }[]
}

/** The result of {@link rebuildMetadata}. Nothing has been written yet. */
export interface RebuiltMetadata {
  readonly regionCount: number
  /** The stores that have replicas. */
  readonly storeIds: readonly StoreId[]
  /** The keyspaces that had no record, or were given a name. */
  readonly addedKeyspaces: readonly Pick<Keyspace, 'id' | 'name'>[]
  /** Atomically and durably replaces the metadata file in `directory`. The caller must hold the directory's lock. */
  write(fs: FileSystem, directory: string): Promise<void>
}

/**
 * Builds the metadata of a standalone, bootstrapped PD that continues a cluster whose PD is lost, as PD's `pd-recover`
 * does. Like any standalone PD, it can become the first member of a new group.
 *
 * @throws PD_INVALID_KEYSPACE, PD_METADATA_VALUE
 */
export function rebuildMetadata(rebuild: MetadataRebuild, random: Random): RebuiltMetadata {
  const { clusterId, idFloor, timestampFloorMs } = rebuild
  // A survivor may lack the last range deletions. Without these records, backups know that their history is incomplete.
  const dropped = ['group/', metadataKeys.etcd(toHex(new TextEncoder().encode(rangeDeletionRecords.prefix)))]
  const state = new Map([...rebuild.entries].filter(([key]) => !dropped.some((prefix) => key.startsWith(prefix))))
  const values = new PersistedValues(entrySource('the surviving PD metadata', state))
  state.set(metadataKeys.clusterId, encodeDecimal(clusterId))
  state.set(metadataKeys.memberId, encodeDecimal(createMemberId(random)))
  state.set(metadataKeys.idWindowEnd, encodeDecimal(idFloor))
  state.set(metadataKeys.tsoWindowEnd, encodeDecimal(timestampFloorMs))
  state.delete(metadataKeys.tsoClock)
  state.set(metadataKeys.rebuildTime, encodeDecimal(timestampFloorMs))
  // Programs use revisions as fencing tokens, so they must not repeat either.
  const revision = values.safeInteger(metadataKeys.etcdRevision) ?? 0
  state.set(metadataKeys.etcdRevision, encodeDecimal(revision + idFloor))
  if (!state.has(metadataKeys.bootstrapTime)) state.set(metadataKeys.bootstrapTime, encodeDecimal(timestampFloorMs))

  const storeStates = new Map(values.decodeAll(metadataKeys.storePrefix, decodeStore).map((it) => [it.id, it.state]))
  const survivors = rebuild.stores.filter(({ id }) => storeStates.get(id) !== 'tombstone')
  const recorded = values.decodeAll(metadataKeys.regionPrefix, decodeRegion)
  const regions = newestRegions([...recorded, ...survivors.flatMap((store) => store.regions)])
  for (const { id } of recorded) state.delete(metadataKeys.region(id))
  for (const region of regions) state.set(metadataKeys.region(region.id), encodeRegion(region))
  const storeIds = [...new Set(regions.flatMap(({ peers }) => peers.map(({ storeId }) => storeId)))]
  // A store registers again when it starts. Until then it has a placeholder, so that it can be removed if it is lost.
  for (const id of storeIds) if (!storeStates.has(id)) state.set(metadataKeys.store(id), placeholderStore(id))

  const addedKeyspaces = addKeyspaces(state, values, rebuild)
  return {
    regionCount: regions.length,
    storeIds: storeIds.sort((left, right) => left - right),
    addedKeyspaces,
    async write(fs, directory) {
      await createDurableDirectory(fs, directory)
      await writeSnapshot(fs, directory, `${directory}/${metadataFileName}`, state)
    },
  }
}

/** Drops each region that a newer one with the same id or an overlapping range supersedes. */
function newestRegions(candidates: readonly Region[]): Region[] {
  const sorted: Region[] = []
  const ids = new Set<number>()
  const endsAfter = ({ endKey }: Region, key: Uint8Array) => endKey.length === 0 || compareBytes(endKey, key) > 0
  const byAge = candidates.toSorted(({ epoch: a }, { epoch: b }) => b.version - a.version || b.confVer - a.confVer)
  for (const region of byAge) {
    if (ids.has(region.id)) continue
    ids.add(region.id)
    const at = partitionPoint(sorted.length, (index) => !endsAfter(sorted[index]!, region.startKey))
    if (at === sorted.length || !endsAfter(region, sorted[at]!.startKey)) sorted.splice(at, 0, region)
  }
  return sorted
}

function placeholderStore(id: StoreId): Uint8Array {
  const unknown = { peerAddress: '', statusAddress: '', version: '', gitHash: '', deployPath: '' }
  return encodeStore({ ...unknown, id, address: 'unknown.invalid:0', state: 'up', labels: [], startTimestamp: 0 })
}

/** Without a record, a keyspace's id would be given to a new keyspace, whose clients would see the old data. */
function addKeyspaces(state: Map<string, Uint8Array>, values: PersistedValues, rebuild: MetadataRebuild): Keyspace[] {
  const byId = new Map(values.decodeAll(metadataKeys.keyspacePrefix, decodeKeyspace).map((it) => [it.id, it]))
  const createdAt = Math.floor(rebuild.timestampFloorMs / 1000)
  const added: Keyspace[] = []
  for (const { id, name: givenName } of rebuild.keyspaces) {
    const placeholder = `recovered-${id}`
    const recordedName = id === 0 ? 'DEFAULT' : byId.get(id)?.name
    const name = givenName ?? recordedName ?? placeholder
    if (name === recordedName) continue
    checkKeyspaceName(name)
    if (recordedName !== undefined && recordedName !== placeholder)
      throw invalidKeyspaceError(`id ${id} already has the name ${recordedName}, not ${name}`)
    if (name === 'DEFAULT' || [...byId.values()].some((other) => other.name === name))
      throw invalidKeyspaceError(`the name ${name} belongs to another id than ${id}`)
    const fresh = { id, state: 'enabled', createdAt, stateChangedAt: createdAt, config: {} } as const
    const keyspace: Keyspace = { ...fresh, ...byId.get(id), name }
    byId.set(id, keyspace)
    added.push(keyspace)
    state.set(metadataKeys.keyspace(id), encodeJson(keyspace))
    for (const rule of [0, id].map(keyspaceLabelRule))
      state.set(metadataKeys.regionLabel(rule.id), encodeJson(regionLabelRuleJson(rule)))
  }
  return added
}
