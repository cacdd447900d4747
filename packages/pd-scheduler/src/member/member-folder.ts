import type { FileLock, FileSystem, RaftLogEngine, Random } from '@stratakv/core'
import type { ConfState } from '@stratakv/raft'
import { createClusterId, createMemberId } from '../cluster.ts'
import { createDurableDirectory } from '../durable-directory.ts'
import type { MetadataChange } from '../metadata.ts'
import { MetadataStore } from '../metadata-store.ts'
import { type EntrySource, encodeDecimal, metadataKeys, PersistedValues } from '../persisted-values.ts'
import { putMember } from './group-changes.ts'
import { GroupLog } from './group-log.ts'
import {
  decodeMember,
  decodeProgress,
  encodeProgress,
  firstProgress,
  type GroupProgress,
  groupKeys,
  noProgress,
} from './group-records.ts'
import type { GroupMember, MemberId, MemberInfo } from './member-info.ts'

/** The metadata file of a member, open, with the lock on its directory. */
export interface MemberDirectory {
  readonly store: MetadataStore
  readonly lock: FileLock
  readonly id: MemberId
  /**
   * - `new`: the directory was made just now.
   * - `alone`: it belongs to a placement driver that had no other members.
   * - `member`: it belongs to a member, of a group or still of none.
   */
  readonly kind: 'new' | 'alone' | 'member'
}

/** True when the directory belongs to one member of a placement driver with several, or of one that was begun. Takes no lock. */
export function isMemberStore(store: Pick<MetadataStore, 'get'>): boolean {
  return store.get(groupKeys.progress) !== undefined
}

/** @throws FileLockedError, MetadataCorruptionError, MetadataValueError, MetadataVersionError */
export async function openMemberDirectory(
  { fs, random }: { readonly fs: FileSystem; readonly random: Random },
  options: { readonly directory: string; readonly rewriteAfterBytes: number },
): Promise<MemberDirectory> {
  const { directory } = options
  await createDurableDirectory(fs, directory)
  const lock = await fs.lock(`${directory}/LOCK`)
  let store: MetadataStore | undefined
  try {
    store = await MetadataStore.open(fs, options)
    const isNew = store.entries('').length === 0
    if (isNew) {
      await store.commit([
        { key: metadataKeys.memberId, value: encodeDecimal(createMemberId(random)) },
        { key: groupKeys.progress, value: encodeProgress(noProgress) },
      ])
    }
    const values = new PersistedValues(store)
    const kind = isNew ? 'new' : isMemberStore(store) ? 'member' : 'alone'
    if (kind === 'alone') {
      values.required(metadataKeys.clusterId, values.decimal(metadataKeys.clusterId))
      const id = values.required(metadataKeys.memberId, values.decimal(metadataKeys.memberId))
      // Earlier versions made ids of 64 bits, which are too long for the id of a Raft node.
      if (id > BigInt(Number.MAX_SAFE_INTEGER)) {
        await store.commit([{ key: metadataKeys.memberId, value: encodeDecimal(createMemberId(random)) }])
      }
    }
    return { store, lock, kind, id: values.required(metadataKeys.memberId, values.count(metadataKeys.memberId)) }
  } catch (error) {
    await store?.close()
    await lock.release()
    throw error
  }
}

export function progressOf(store: Pick<MetadataStore, 'get' | 'entries' | 'path'>): GroupProgress {
  // A standalone directory has no progress until it becomes the first of a group.
  return decodeProgress(new PersistedValues(store).json<GroupProgress>(groupKeys.progress) ?? noProgress)
}

/**
 * Makes the directory the first of a new group. What it has becomes the group's first state, and a directory without a cluster gets one. The other
 * voters are told when they answer.
 *
 * After a crash between the two writes, the directory is as before: a log without progress in the metadata does not count.
 */
export async function beginGroup(
  {
    store,
    logEngine,
    random,
  }: { readonly store: MetadataStore; readonly logEngine: RaftLogEngine; readonly random: Random },
  voters: readonly MemberInfo[],
  unixMs: number,
): Promise<void> {
  const progress = firstProgress(voters.map(({ id }) => id))
  await GroupLog.create(logEngine, progress)
  const cluster: MetadataChange[] =
    store.get(metadataKeys.clusterId) !== undefined
      ? []
      : [
          { key: metadataKeys.clusterId, value: encodeDecimal(createClusterId(unixMs, random)) },
          { key: metadataKeys.idWindowEnd, value: encodeDecimal(0) },
          { key: metadataKeys.tsoWindowEnd, value: encodeDecimal(0) },
        ]
  await store.commit([
    ...cluster,
    ...voters.map(putMember),
    { key: groupKeys.progress, value: encodeProgress(progress) },
  ])
}

/** The members that a membership names, as far as the metadata knows them. */
export function membersOf(store: EntrySource, confState: ConfState): GroupMember[] {
  const values = new PersistedValues(store)
  const { voters, learners, votersOutgoing } = confState
  return [...new Set([...voters, ...votersOutgoing, ...learners])].flatMap((id) => {
    const json = values.json<MemberInfo>(groupKeys.member(id))
    return json === undefined ? [] : [{ ...decodeMember(json, `${id}`), isVoter: voters.includes(id) }]
  })
}
