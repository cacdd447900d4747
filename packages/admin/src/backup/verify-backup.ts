import { keyModeOf, keyspaceIdOfOwner, keyspacePrefix } from '@stratakv/api-v2'
import { prefixNumberOf } from '@stratakv/api-v2/internal'
import { type Clock, compareBytes, type KeyRange, physicalMs } from '@stratakv/core'
import type { BackupChain } from './backup-chain.ts'
import { type ProgressListener, ProgressMeter } from './backup-progress.ts'
import type { BackupStorage } from './backup-storage.ts'
import { readChanges } from './change-log.ts'
import type { Mutation } from './cluster.ts'
import { type DataFileDeps, readDataFile } from './data-file.ts'
import { checkIdentities } from './encryption.ts'
import { BackupCorruptedError } from './errors.ts'
import { allKeys, clip, nextKey, withPrefix } from './key-ranges.ts'
import { type Manifest, manifestFileName, type RecordedKeyspace, totalChecksum } from './manifest.ts'
import type { Pair } from './pair-checksum.ts'
import type { BackupMode } from './scope.ts'
import { tidbRanges } from './scope.ts'

export interface VerifyDeps extends DataFileDeps {
  readonly fs: BackupStorage
  readonly clock: Clock
  readonly onProgress?: ProgressListener | undefined
}

/** The raw or the transactional keys of one keyspace, or TiDB's keys. */
export interface KeyGroup {
  readonly owner: number | 'tidb'
  readonly mode: BackupMode
  readonly ranges: readonly KeyRange[]
  /** True if a value has an expiry time. */
  canExpire: boolean
}

/** A chain whose files are all intact. */
export interface VerifiedChain extends BackupChain {
  /** Number of changes in `spans`. */
  readonly changeCount: number
  /** The groups that have had a value. */
  readonly groups: readonly KeyGroup[]
  /** The keyspaces at `ts`. */
  readonly keyspaces: readonly RecordedKeyspace[]
}

/** Returns the same number for all keys of one {@link KeyGroup}. */
export function groupIdOf(key: Uint8Array): number {
  return keyModeOf(key) === 'tidb' ? 0 : prefixNumberOf(key)
}

function groupOf(key: Uint8Array): KeyGroup {
  const mode = keyModeOf(key)
  if (mode !== 'raw' && mode !== 'txn') return { owner: 'tidb', mode: 'txn', ranges: tidbRanges, canExpire: false }
  const owner = keyspaceIdOfOwner(prefixNumberOf(key))!
  return { owner, mode, ranges: [withPrefix(keyspacePrefix(mode, owner))], canExpire: false }
}

/**
 * Reads and verifies every byte that a restore of the chain needs. Does not need a cluster.
 *
 * @throws BACKUP_KEY, BACKUP_TOO_NEW; BackupCorruptedError naming the first corrupted file
 */
export async function verifyChain(deps: VerifyDeps, chain: BackupChain, signal?: AbortSignal): Promise<VerifiedChain> {
  const { directory, full, spans } = chain
  const logs = spans.map(({ directory, log }) => ({ directory, recipients: log.recipients }))
  checkIdentities([{ directory, recipients: full.recipients }, ...logs], deps.identities)

  const meter = new ProgressMeter(deps, 'verifying', spans.length === 0 ? totalChecksum(full).bytes : undefined)
  const groups = new Map<number, KeyGroup>()
  const count = (mutations: readonly Mutation[]) => {
    signal?.throwIfAborted()
    let bytes = 0
    for (const { key, value, expiresAt = 0 } of mutations) {
      bytes += key.length + (value?.length ?? 0)
      if (value === undefined) continue
      const id = groupIdOf(key)
      if (!groups.has(id)) groups.set(id, groupOf(key))
      if (expiresAt > 0) groups.get(id)!.canExpire = true
    }
    meter.add(mutations.length, bytes)
    return mutations.length
  }

  for await (const pairs of readPairs(deps, directory, full)) count(pairs)
  let changeCount = 0
  for (const span of spans) for await (const changes of readChanges(deps, span)) changeCount += count(changes)
  meter.finish()

  return { ...chain, changeCount, groups: [...groups.values()], keyspaces: keyspacesOf(chain, [...groups.values()]) }
}

/** Each keyspace that existed at the chain's timestamp, with the settings of the last checkpoint up to then. */
function keyspacesOf({ full, spans, ts, scope }: BackupChain, groups: readonly KeyGroup[]): RecordedKeyspace[] {
  const known = [full.keyspaces, ...spans.map(({ log, to }) => log.keyspaces.filter(({ seenTs }) => seenTs <= to))]
  // A keyspace that was created since that checkpoint has its first settings.
  const later = spans.at(-1)?.log.keyspaces.toReversed() ?? []
  const byId = new Map([...later, ...known.flat()].map((keyspace) => [keyspace.id, keyspace]))
  const withData = new Set(groups.map(({ owner }) => owner))
  // Stores prefetch the timestamps of raw writes, so a keyspace can have keys from before its creation.
  const exists = ({ id, createdAt }: RecordedKeyspace) =>
    id === 0 || id === scope.owner || createdAt * 1000 <= physicalMs(ts) || withData.has(id)
  return [...byId.values()]
    .filter((keyspace) => (scope.owner ?? keyspace.id) === keyspace.id && exists(keyspace))
    .sort((left, right) => left.id - right.id)
}

/**
 * Reads all pairs of a backup in key order. Each block is verified before its pairs are returned, but some corruption
 * is only detected at the end of a file. Call {@link verifyChain} first if pairs from a corrupted backup must
 * never be used.
 *
 * @param ranges files without keys in them are skipped
 * @throws BackupCorruptedError, BACKUP_TOO_NEW
 */
export async function* readPairs(
  deps: DataFileDeps,
  directory: string,
  manifest: Manifest,
  ranges: readonly KeyRange[] = [allKeys],
): AsyncGenerator<readonly Pair[], void, void> {
  let previousLastKey: Uint8Array | undefined
  for (const [index, entry] of manifest.files.entries()) {
    const { name, firstKey, lastKey, isEncrypted } = entry
    const end = isEncrypted ? withPrefix(lastKey).end : nextKey(lastKey)
    if (clip(ranges, { start: firstKey, end }).length === 0) continue
    for await (const pairs of readDataFile(deps, directory, entry, index + 1)) {
      if (pairs.length === 0) continue
      if (previousLastKey !== undefined && compareBytes(pairs[0]!.key, previousLastKey) <= 0)
        throw new BackupCorruptedError(`${directory}/${manifestFileName}`, 0, `${name} overlaps the previous file`)
      previousLastKey = pairs.at(-1)!.key
      yield pairs
    }
  }
}
