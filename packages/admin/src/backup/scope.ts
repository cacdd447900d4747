import { apiVersionNamed, keyModeRanges, keyspacePrefix } from '@stratakv/api-v2'
import { keyspaceModes } from '@stratakv/api-v2/internal'
import { type ApiVersionName, compareBytes, emptyBytes, InvalidArgumentError, type KeyRange } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { allKeys, clip, contains, withPrefix } from './key-ranges.ts'

/*
 * A backup has one sorted sequence of keys, in the layout of API V2: TiDB's keys begin with `m` or `t`, and all others with
 * `r` (raw) or `x` (transactional) and a keyspace ID. The keys of an API V1 cluster get the prefixes of keyspace 0.
 */

/** A kind of keys: transactional or raw. */
export type BackupMode = 'txn' | 'raw'

/** Selects a part of a cluster or of a backup. Without any of these options, everything is selected. */
export interface KeySelection {
  /** Only the API V2 keyspace with this name. */
  readonly keyspace?: string | undefined
  /** Only TiDB's keys, which begin with `m` or `t` and belong to no keyspace. */
  readonly tidb?: boolean | undefined
  /** Only transactional keys, which include TiDB's, or only raw keys. */
  readonly mode?: BackupMode | undefined
  /** Only these keys. An omitted or empty bound means unbounded. With API V2, it needs `keyspace` or `tidb`. */
  readonly range?: Partial<KeyRange> | undefined
}

/** The keys that a backup covers. */
export interface Scope {
  /** A keyspace ID. `undefined` stands for all keyspaces and TiDB. */
  readonly owner?: number | 'tidb' | undefined
  readonly mode?: BackupMode | undefined
  /** Without the keyspace prefix. */
  readonly range: KeyRange
}

export const wholeCluster: Scope = { range: allKeys }
export const tidbRanges = keyModeRanges('tidb')

/** The kinds of keys in a scope, in key order. API V1TTL has no transactions. */
export function modesOf(apiVersion: ApiVersionName, { owner, mode }: Scope): BackupMode[] {
  return keyspaceModes.filter(
    (each) =>
      (mode ?? each) === each && (each === 'raw' ? owner !== 'tidb' : apiVersionNamed(apiVersion).hasTransactions),
  )
}

/** What a backup puts in front of TiDB's keys. */
export function tidbPrefix(apiVersion: ApiVersionName): Uint8Array {
  return apiVersionNamed(apiVersion).hasKeyspaces ? emptyBytes : keyspacePrefix('txn', 0)
}

/** The keys of a scope as a backup has them, in key order. The keys of each range have the same first byte. */
export function rangesOf(apiVersion: ApiVersionName, scope: Scope): KeyRange[] {
  const { owner, range } = scope
  const modes = modesOf(apiVersion, scope)
  const tidb = modes.includes('txn') ? clip(tidbRanges, range) : []
  if (owner === 'tidb') return tidb.map((each) => withPrefix(tidbPrefix(apiVersion), each))
  if (owner !== undefined || !apiVersionNamed(apiVersion).hasKeyspaces)
    return modes.map((mode) => withPrefix(keyspacePrefix(mode, owner ?? 0), range))
  const keyspaces = modes.flatMap((mode) => keyModeRanges(mode))
  return [...tidb, ...keyspaces].sort((left, right) => compareBytes(left.start, right.start))
}

/** What a selection is made from. */
export interface ScopeSource {
  /** `the cluster` or `the backup`. */
  readonly name: string
  readonly apiVersion: ApiVersionName
  readonly scope: Scope
  readonly keyspaces: readonly { readonly id: number; readonly name: string }[]
}

/** Returns the selected part of `source.scope`. @throws InvalidArgumentError if the source does not cover all of it */
export function selectScope({ name, apiVersion, scope, keyspaces }: ScopeSource, selection: KeySelection): Scope {
  const { keyspace, tidb, mode = scope.mode } = selection
  const reject = (option: string, reason: string) => new InvalidArgumentError(`options.${option}`, reason)
  let owner = tidb ? 'tidb' : scope.owner
  if (keyspace !== undefined) {
    if (!apiVersionNamed(apiVersion).hasKeyspaces)
      throw reject('keyspace', `does not apply: ${name} has API ${apiVersion}, without keyspaces`)
    owner = keyspaces.find((each) => each.name === keyspace)?.id
    const names = keyspaces.map((each) => each.name).join(', ') || 'none'
    if (owner === undefined) throw reject('keyspace', `is not one of the keyspaces of ${name}: ${names}`)
  }
  const { start = emptyBytes, end = emptyBytes } = selection.range ?? scope.range
  const selected = { owner, mode, range: { start, end } }
  if (owner === undefined && apiVersionNamed(apiVersion).hasKeyspaces && start.length + end.length > 0)
    throw reject('range', 'needs options.keyspace or options.tidb with API V2')
  if (!covers(scope, selected) || rangesOf(apiVersion, selected).length === 0)
    throw new InvalidArgumentError('options', `select keys that ${name} does not have`)
  return selected
}

export function covers(outer: Scope, inner: Scope): boolean {
  return (
    (outer.owner ?? inner.owner) === inner.owner &&
    (outer.mode ?? inner.mode) === inner.mode &&
    contains(outer.range, inner.range)
  )
}

export function formatScope({ owner, mode, range }: Scope): string {
  const of = owner === undefined ? '' : owner === 'tidb' ? ' of TiDB' : ` of keyspace ${owner}`
  return `${mode === undefined ? 'all' : mode} keys${of}${contains(range, allKeys) ? '' : ` in ${formatRange(range)}`}`
}

/** What a scope leaves out of a cluster, as noun phrases. */
export function omissionsOf({ apiVersion, scope, keyspaces }: Omit<ScopeSource, 'name'>): string[] {
  const { owner, mode, range } = scope
  const omissions: string[] = []
  if (owner === 'tidb') omissions.push("all keys other than TiDB's")
  else if (owner !== undefined) {
    const name = keyspaces.find(({ id }) => id === owner)?.name ?? owner
    omissions.push(`all keyspaces other than ${name}`, "TiDB's keys")
  }
  if (mode === 'txn' && owner !== 'tidb') omissions.push('raw keys')
  if (mode === 'raw' && apiVersionNamed(apiVersion).hasTransactions) omissions.push('transactional keys')
  if (mode !== 'txn' && owner === undefined && !apiVersionNamed(apiVersion).hasKeyspaces)
    omissions.push('raw keys outside the default column family')
  if (!contains(range, allKeys)) omissions.push(`keys outside ${formatRange(range)}`)
  return omissions
}

function formatRange({ start, end }: KeyRange): string {
  return `[${toHex(start)}, ${toHex(end)})`
}
