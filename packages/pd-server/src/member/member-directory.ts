import type { FileLock, FileSystem, RaftLogEngine, Random } from '@stratakv/core'
import { releaseAll } from '@stratakv/core/internal'
import type { ConfState } from '@stratakv/raft'
import { createClusterId, createMemberId } from '../cluster.ts'
import { createDurableDirectory } from '../durable-directory.ts'
import type { MetadataChange } from '../metadata.ts'
import { MetadataStore } from '../metadata-store.ts'
import { type EntrySource, encodeDecimal, metadataKeys, PersistedValues } from '../persisted-values.ts'
import {
  bootstrapApplyState,
  decodeApplyState,
  decodeMember,
  emptyApplyState,
  encodeApplyState,
  groupKeys,
  type MemberApplyState,
} from './group-records.ts'
import { memberLogError } from './member-errors.ts'
import type { GroupMember, MemberId, MemberInfo } from './member-info.ts'
import { MemberRaftLog } from './member-raft-log.ts'
import { putMember } from './membership-changes.ts'

/** A member's open metadata file and the lock on its directory. */
export interface MemberDirectory {
  /** The metadata store, not a TiKV store. */
  readonly store: MetadataStore
  readonly lock: FileLock
  readonly id: MemberId
  /**
   * - `new`: the directory was just created.
   * - `standalone`: the directory belongs to a standalone PD.
   * - `member`: the directory belongs to a member, which may not have joined a group yet.
   */
  readonly kind: 'new' | 'standalone' | 'member'
}

/**
 * True if the metadata belongs to a member of a multi-member PD, including one that has not joined yet. Takes no lock.
 */
export function isMemberStore(store: Pick<MetadataStore, 'get'>): boolean {
  return store.get(groupKeys.applyState) !== undefined
}

const outdatedFileName = 'OUTDATED'

/**
 * Keeps a member that runs from an old copy from starting again. Only the current leader knows of the entries that it has
 * lost, so it could vote under the next one.
 */
export async function markOutdated(fs: FileSystem, directory: string): Promise<void> {
  const file = await fs.open(`${directory}/${outdatedFileName}`, 'create')
  await file.sync('all').finally(() => file.close())
  await fs.syncDirectory(directory)
}

/** @throws FileLockedError, PD_MEMBER_LOG, PD_METADATA_CORRUPTION, PD_METADATA_VALUE, PD_METADATA_VERSION */
export async function openMemberDirectory(
  { fs, random }: { readonly fs: FileSystem; readonly random: Random },
  options: { readonly directory: string; readonly rewriteAfterBytes: number },
): Promise<MemberDirectory> {
  const { directory } = options
  await createDurableDirectory(fs, directory)
  const lock = await fs.lock(`${directory}/LOCK`)

  let store: MetadataStore | undefined
  try {
    if ((await fs.stat(`${directory}/${outdatedFileName}`)) !== undefined)
      throw memberLogError('an earlier run has found that', 'outdated')

    store = await MetadataStore.open(fs, options)
    const isNew = store.entries('').length === 0
    if (isNew) {
      await store.commit([
        { key: metadataKeys.memberId, value: encodeDecimal(createMemberId(random)) },
        { key: groupKeys.applyState, value: encodeApplyState(emptyApplyState) },
      ])
    }

    const values = new PersistedValues(store)
    const kind = isNew ? 'new' : isMemberStore(store) ? 'member' : 'standalone'
    if (kind === 'standalone') values.required(metadataKeys.clusterId, values.decimal(metadataKeys.clusterId))
    return { store, lock, kind, id: values.required(metadataKeys.memberId, values.safeInteger(metadataKeys.memberId)) }
  } catch (error) {
    await releaseAll([store, lock])
    throw error
  }
}

export function readApplyState(store: Pick<MetadataStore, 'get' | 'entries' | 'path'>): MemberApplyState {
  // The directory of a standalone PD has no apply state until a group is created from it.
  return decodeApplyState(new PersistedValues(store).json<MemberApplyState>(groupKeys.applyState) ?? emptyApplyState)
}

/**
 * Creates a new Raft group. The metadata in `store` becomes the group's initial state, and a cluster id is generated if
 * there is none. The other voters learn of the group through Raft.
 *
 * The Raft log is written first, then the metadata. A crash between the two writes is harmless: at startup, the new log
 * is discarded because the metadata has no matching apply state.
 */
export async function createGroup(
  {
    store,
    logEngine,
    random,
  }: { readonly store: MetadataStore; readonly logEngine: RaftLogEngine; readonly random: Random },
  voters: readonly MemberInfo[],
  unixMs: number,
): Promise<void> {
  const applyState = bootstrapApplyState(voters.map(({ id }) => id))
  await MemberRaftLog.create(logEngine, applyState)

  const clusterInitChanges: MetadataChange[] =
    store.get(metadataKeys.clusterId) !== undefined
      ? []
      : [
          { key: metadataKeys.clusterId, value: encodeDecimal(createClusterId(unixMs, random)) },
          { key: metadataKeys.idWindowEnd, value: encodeDecimal(0) },
          { key: metadataKeys.tsoWindowEnd, value: encodeDecimal(0) },
        ]
  await store.commit([
    ...clusterInitChanges,
    ...voters.map(putMember),
    { key: groupKeys.applyState, value: encodeApplyState(applyState) },
  ])
}

/** The members in `confState` that have a record in the metadata. */
export function readMembers(store: EntrySource, confState: ConfState): GroupMember[] {
  const values = new PersistedValues(store)
  const { voters, learners, votersOutgoing } = confState
  return [...new Set([...voters, ...votersOutgoing, ...learners])].flatMap((id) => {
    const json = values.json<MemberInfo>(groupKeys.member(id))
    return json === undefined ? [] : [{ ...decodeMember(json, `${id}`), isVoter: voters.includes(id) }]
  })
}
