import { apiVersionNamed, keyspacePrefix } from '@stratakv/api-v2'
import { type ApiVersionName, compareBytes, emptyBytes, InvalidArgumentError, type KeyRange } from '@stratakv/core'
import type { Keyspace } from './cluster.ts'
import { restoreTargetError } from './errors.ts'
import { clip, gapsOf, withPrefix } from './key-ranges.ts'
import type { MissingKeyspace } from './manifest.ts'
import { withoutMissing } from './missing-keyspaces.ts'
import { modesOf, rangesOf, type Scope, tidbPrefix, tidbRanges } from './scope.ts'
import type { KeyGroup } from './verify-backup.ts'

/** A key range of the target, and the keys of the backup that it gets. */
export interface Segment {
  /** `undefined` if it gets none. */
  readonly source: KeyRange | undefined
  readonly target: KeyRange
  /** A key loses this many bytes at its start, and gets `targetPrefix` in their place. */
  readonly sourcePrefixBytes: number
  readonly targetPrefix: Uint8Array
}

/** Where the keys of a backup go. */
export interface Placement {
  /** Ordered by `source`. */
  readonly segments: readonly Segment[]
  /** The keyspaces that get keys, with their IDs and names in the target, and their settings in the backup. */
  readonly keyspaces: readonly Keyspace[]
}

export interface RestoreSource {
  readonly apiVersion: ApiVersionName
  /** The keys to restore. */
  readonly scope: Scope
  readonly keyspaces: readonly Keyspace[]
  /** The groups that have data. */
  readonly groups: readonly KeyGroup[]
  readonly missing: readonly MissingKeyspace[]
}

export interface RestoreTarget {
  readonly apiVersion: ApiVersionName
  readonly keyspaces: readonly Keyspace[]
  /** Name of the keyspace that gets all keys. */
  readonly into: string | undefined
}

/**
 * Decides where the keys of a backup go. Keyspaces are matched by name. A new one keeps its ID if that is free.
 * @throws RESTORE_TARGET, InvalidArgumentError
 */
export function placeKeys(source: RestoreSource, target: RestoreTarget): Placement {
  const { segments, keyspaces } = placeAllKeys(source, target)
  // The backup may have a part of a missing keyspace, and the target's keys in it must not be deleted.
  const withoutMissingKeys = (segment: Segment): Segment[] => {
    if (segment.source === undefined) return [segment]
    const parts = withoutMissing([segment.source], source.missing)
    // A segment with a prefix lies within one keyspace.
    if (segment.sourcePrefixBytes + segment.targetPrefix.length > 0) return parts.length === 0 ? [] : [segment]
    return parts.map((part) => ({ ...segment, source: part, target: part }))
  }
  return { segments: segments.flatMap(withoutMissingKeys), keyspaces }
}

function placeAllKeys(source: RestoreSource, target: RestoreTarget): Placement {
  const { apiVersion, scope } = source
  const { into } = target
  const targetFormat = apiVersionNamed(target.apiVersion)
  const ranges = rangesOf(apiVersion, scope)
  const groups = source.groups.filter((group) => group.ranges.some((range) => clip(ranges, range).length > 0))
  if (into !== undefined && !targetFormat.hasKeyspaces)
    throw new InvalidArgumentError('options.into', `does not apply: the cluster has API ${target.apiVersion}`)
  if (!targetFormat.hasTtl && groups.some(({ canExpire }) => canExpire))
    throw restoreTargetError('it has values with TTLs, which need storage.enable-ttl or API V2')
  if (!targetFormat.hasTransactions && groups.some(({ mode }) => mode === 'txn'))
    throw restoreTargetError('it has transactional keys, which API V1TTL does not support. Pass --raw')
  const isWhole = apiVersionNamed(apiVersion).hasKeyspaces && scope.owner === undefined
  if (isWhole && targetFormat.hasKeyspaces && into === undefined) return placeCluster(source, target)

  const owners = new Set(groups.map(({ owner }) => owner))
  if (isWhole && owners.size > 1)
    throw restoreTargetError('its keys are in several keyspaces. Select one with --keyspace, or pass --tidb')
  const owner = scope.owner ?? [...owners][0] ?? 0
  if (owner === 'tidb') {
    if (into !== undefined) throw new InvalidArgumentError('options.into', "does not apply to TiDB's keys")
    const prefixes = [tidbPrefix(apiVersion), tidbPrefix(target.apiVersion)] as const
    const tidb = targetFormat.hasTransactions ? clip(tidbRanges, scope.range) : []
    return { segments: tidb.map((range) => segmentOf(...prefixes, range)), keyspaces: [] }
  }
  const keyspaces = targetFormat.hasKeyspaces ? assignIds([targetKeyspace(source, owner, into)], target) : []
  const segments = modesOf(apiVersion, scope)
    .filter((mode) => mode === 'raw' || targetFormat.hasTransactions)
    .map((mode) => segmentOf(keyspacePrefix(mode, owner), keyspacePrefix(mode, keyspaces[0]?.id ?? 0), scope.range))
  return { segments, keyspaces }
}

function targetKeyspace({ keyspaces }: RestoreSource, id: number, into: string | undefined): Keyspace {
  const keyspace = keyspaces.find((each) => each.id === id)
  if (into !== undefined) return { id, createdAt: 0, config: keyspace?.config ?? {}, name: into, state: 'enabled' }
  if (keyspace !== undefined) return keyspace
  throw restoreTargetError(
    "its keys are in no keyspace, and the cluster uses API V2. Name a keyspace with --into, or pass --tidb for TiDB's keys",
  )
}

/** Keys stay as they are, except in the keyspaces that have another ID in the target. */
function placeCluster(source: RestoreSource, target: RestoreTarget): Placement {
  const { scope, groups } = source
  const keyspaces = assignIds(source.keyspaces, target)
  const moves = keyspaces
    .map(({ id }, index) => ({ from: source.keyspaces[index]!.id, to: id }))
    .filter(({ from, to }) => from !== to)

  const [vacated, taken] = [new Set(moves.map(({ from }) => from)), new Set(moves.map(({ to }) => to))]
  const unnamed = groups.find(({ owner }) => owner !== 'tidb' && taken.has(owner) && !vacated.has(owner))
  if (unnamed !== undefined)
    throw restoreTargetError(`it has keys under the unnamed keyspace ID ${unnamed.owner}, which is in use`)

  const segments: Segment[] = []
  const moved: KeyRange[] = []
  for (const mode of modesOf(source.apiVersion, scope)) {
    const prefix = (id: number) => keyspacePrefix(mode, id)
    for (const { from, to } of moves) segments.push(segmentOf(prefix(from), prefix(to), scope.range))
    for (const id of vacated)
      if (!taken.has(id)) segments.push({ ...segmentOf(emptyBytes, prefix(id), scope.range), source: undefined })
    for (const id of new Set([...vacated, ...taken])) moved.push(withPrefix(prefix(id)))
  }

  const unmoved = gapsOf(moved.sort((left, right) => compareBytes(left.start, right.start)))
  for (const range of rangesOf(source.apiVersion, scope))
    segments.push(...clip(unmoved, range).map((each) => segmentOf(emptyBytes, emptyBytes, each)))

  segments.sort((left, right) => compareBytes(left.source?.start ?? emptyBytes, right.source?.start ?? emptyBytes))
  return { segments, keyspaces }
}

function assignIds(keyspaces: readonly Keyspace[], target: RestoreTarget): Keyspace[] {
  const idByName = new Map(target.keyspaces.map(({ name, id }) => [name, id]))
  const inUse = new Set(idByName.values())
  const reserved = new Set([...inUse, ...keyspaces.map(({ id }) => id)])
  let freeId = 0
  const nextFreeId = () => {
    do freeId++
    while (reserved.has(freeId))
    return freeId
  }
  return keyspaces.map((keyspace) => ({
    ...keyspace,
    id: idByName.get(keyspace.name) ?? (inUse.has(keyspace.id) ? nextFreeId() : keyspace.id),
  }))
}

function segmentOf(sourcePrefix: Uint8Array, targetPrefix: Uint8Array, range: KeyRange): Segment {
  return {
    source: withPrefix(sourcePrefix, range),
    target: withPrefix(targetPrefix, range),
    sourcePrefixBytes: sourcePrefix.length,
    targetPrefix,
  }
}
