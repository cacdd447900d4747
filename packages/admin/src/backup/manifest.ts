import { apiVersionNamed, keyModeOf, maxKeyspaceId } from '@stratakv/api-v2'
import { grantRecords } from '@stratakv/cluster-records'
import type { ApiVersionName, ClusterId, Random, StoreId, Timestamp } from '@stratakv/core'
import { fromHex, toHex } from '@stratakv/core/internal'
import type { BackupStorage } from './backup-storage.ts'
import { readChecksummedJson, writeChecksummedJson } from './checksummed-json.ts'
import type { Cluster, Keyspace, MarkTime } from './cluster.ts'
import { recipientPattern } from './encryption.ts'
import { BackupCorruptedError, backupTooNewError } from './errors.ts'
import { equalConfigs, keyspaceNamePattern, keyspaceStates } from './keyspace-catalog.ts'
import { combineChecksums, type PairChecksum } from './pair-checksum.ts'
import { formatScope, modesOf, type Scope } from './scope.ts'

/*
 * <directory>/backup.json       the manifest of a complete backup; written last
 * <directory>/progress.json     the manifest of a backup that is not complete yet
 * <directory>/data-NNNNNN.skb   key-value pairs, in key order
 * <directory>/LOCK              locked while a process writes to the directory
 */
export const manifestFileName = 'backup.json'
export const progressFileName = 'progress.json'
export const lockFileName = 'LOCK'
const product = 'stratakv-backup'
/** Format 2 adds `missing`. Only a manifest that needs it has that format, so that 0.1.0 can read all others. */
const manifestFormat = 2

/** One data file of a backup. */
export interface DataFileEntry {
  readonly name: string
  readonly sizeBytes: number
  /** SHA-256 of the whole file, in hex. */
  readonly sha256: string
  readonly firstKey: Uint8Array
  readonly lastKey: Uint8Array
  readonly sum: PairChecksum
  /** The manifest on disk then has only prefixes of the two keys, and no CRC, with which a guess could be confirmed. */
  readonly isEncrypted: boolean
}

/** The settings of a keyspace, as the backup found them when it reached `seenTs`. PD keeps no history of them. */
export interface RecordedKeyspace extends Keyspace {
  readonly seenTs: Timestamp
}

/** A keyspace that a backup of the whole cluster has given up, so that the others still get theirs. */
export interface MissingKeyspace {
  readonly owner: number | 'tidb'
  /** Its keys can be restored up to this timestamp. 0 if not at all. */
  readonly since: Timestamp
  /** It has no keys or values, because the manifest of an encrypted backup must not. */
  readonly reason: 'unreadable' | 'locked'
}

/** Describes a backup and lists its files. While the backup is in progress, only finished files are listed. */
export interface Manifest extends MarkTime {
  /** Random backup ID, in hex. */
  readonly id: string
  readonly apiVersion: ApiVersionName
  readonly clusterId: ClusterId
  /** Set for the export of a stopped store. */
  readonly storeId?: StoreId | undefined
  readonly ts: Timestamp
  /** Set if the backup includes the changes after this timestamp, up to `ts`. */
  readonly since?: Timestamp | undefined
  /** False if transactional keys, or raw keys of API V2, may differ from the snapshot at `ts`. */
  readonly consistent: boolean
  readonly scope: Scope
  /** The keyspaces in `scope`, oldest entry first. A log has another entry for each change of their settings. */
  readonly keyspaces: readonly RecordedKeyspace[]
  readonly missing: readonly MissingKeyspace[]
  /** The records of access control by identity, as of the last checkpoint. Only a backup of all keyspaces has them. */
  readonly grants?: Readonly<Record<string, string>> | undefined
  /** Version of the software that took the backup. */
  readonly createdBy: string
  /** The public keys to which the data files are encrypted, in sorted order. */
  readonly recipients?: readonly string[] | undefined
  /** Data files, in key order. */
  readonly files: readonly DataFileEntry[]
}

export function randomId(random: Random): string {
  return Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, '0')).join('')
}

/** Reads what a backup keeps of PD's metadata, for a checkpoint at `seenTs`. */
export async function readPdMetadata(
  cluster: Pick<Cluster, 'keyspaces' | 'records'>,
  manifest: Manifest,
  seenTs: Timestamp,
): Promise<Pick<Manifest, 'keyspaces' | 'grants'>> {
  const records = (manifest.scope.owner === undefined && (await cluster.records?.read(grantRecords.prefix))) || []
  const grants = Object.fromEntries(records.map(({ name, text }) => [grantRecords.idOf(name), text]))
  const keyspaces = recordKeyspaces(manifest, await cluster.keyspaces(), seenTs)
  return { keyspaces, grants: records.length > 0 ? grants : undefined }
}

/** Returns `manifest.keyspaces` with an entry for each keyspace in its scope that is new or has changed. */
function recordKeyspaces(manifest: Manifest, current: readonly Keyspace[], seenTs: Timestamp): RecordedKeyspace[] {
  const latest = new Map(manifest.keyspaces.map((keyspace) => [keyspace.id, keyspace]))
  const changed = current.filter(({ id, state, config }) => {
    const known = latest.get(id)
    return (manifest.scope.owner ?? id) === id && !(known?.state === state && equalConfigs(known.config, config))
  })
  return [...manifest.keyspaces, ...changed.map((keyspace) => ({ ...keyspace, seenTs }))]
}

export function dataFileName(fileNumber: number): string {
  return `data-${String(fileNumber).padStart(6, '0')}.skb`
}

export function isDataFileName(name: string): boolean {
  return /^data-\d{6,}\.skb$/.test(name)
}

export function totalChecksum(manifest: Pick<Manifest, 'files'>): PairChecksum {
  return combineChecksums(manifest.files.map(({ sum }) => sum))
}

/** Whether the keys in the scope are as of `ts`. Raw keys of API V1 have the values that they had when they were read. */
export function isSnapshot({ consistent, apiVersion, scope, files }: Manifest): boolean {
  const hasRawKeys =
    modesOf(apiVersion, scope).includes('raw') && keyModeOf(files[0]?.firstKey ?? Uint8Array.of()) === 'raw'
  return consistent && (apiVersionNamed(apiVersion).rawVersions !== undefined || !hasRawKeys)
}

/** The first difference in the data that two backups cover. */
export function findSourceDifference(
  expected: Manifest,
  found: Manifest,
): { readonly property: string; readonly expected: string; readonly found: string } | undefined {
  const properties: Record<string, (manifest: Manifest) => string> = {
    cluster: ({ clusterId }) => `${clusterId}`,
    store: ({ storeId }) => `${storeId ?? 'none'}`,
    'API version': ({ apiVersion }) => apiVersion,
    'the scope': ({ scope }) => formatScope(scope),
  }
  return Object.entries(properties)
    .map(([property, format]) => ({ property, expected: format(expected), found: format(found) }))
    .find((each) => each.expected !== each.found)
}

export function formatEncryption({ recipients }: Pick<Manifest, 'recipients'>): string {
  return recipients === undefined ? 'off' : `to ${recipients.join(', ')}`
}

export function writeManifest(fs: BackupStorage, directory: string, name: string, manifest: Manifest): Promise<void> {
  return writeChecksummedJson(
    fs,
    directory,
    name,
    encodeManifest(manifest, (key) => (keyModeOf(key) === 'tidb' ? 1 : 4)),
  )
}

/** @param publicBytesOf the length of the part of a key that is not the user's */
export function encodeManifest(manifest: Manifest, publicBytesOf: (key: Uint8Array) => number): object {
  const { owner, mode, range } = manifest.scope
  const publicPartOf = (key: Uint8Array) => key.subarray(0, publicBytesOf(key))
  const files = manifest.files.map((file) =>
    file.isEncrypted
      ? {
          ...file,
          firstKey: publicPartOf(file.firstKey),
          lastKey: publicPartOf(file.lastKey),
          sum: { ...file.sum, crc64Xor: 0n },
        }
      : file,
  )

  return {
    product,
    format: manifest.missing.length > 0 ? manifestFormat : 1,
    id: manifest.id,
    apiVersion: manifest.apiVersion,
    clusterId: manifest.clusterId.toString(),
    storeId: manifest.storeId,
    ts: manifest.ts.toString(),
    since: manifest.since?.toString(),
    consistent: manifest.consistent,
    markTs: manifest.markTs.toString(),
    clockOffsetMs: manifest.clockOffsetMs,
    maxClockOffsetMs: manifest.maxClockOffsetMs,
    scope: { owner, mode, start: toHex(range.start), end: toHex(range.end) },
    keyspaces: manifest.keyspaces.map((keyspace) => ({ ...keyspace, seenTs: keyspace.seenTs.toString() })),
    missing:
      manifest.missing.length > 0 ? manifest.missing.map((each) => ({ ...each, since: `${each.since}` })) : undefined,
    grants: manifest.grants,
    createdBy: manifest.createdBy,
    recipients: manifest.recipients,
    sum: checksumToJson(totalChecksum({ files })),
    files: files.map(({ name: fileName, sizeBytes, sha256, firstKey, lastKey, sum }) => ({
      name: fileName,
      sizeBytes,
      sha256,
      firstKey: toHex(firstKey),
      lastKey: toHex(lastKey),
      sum: checksumToJson(sum),
    })),
  }
}

/** Reads a manifest. Returns `undefined` if the file does not exist. @throws BackupCorruptedError, BACKUP_TOO_NEW */
export async function readManifest(fs: BackupStorage, directory: string, name: string): Promise<Manifest | undefined> {
  const path = `${directory}/${name}`
  const fields = await readChecksummedJson(fs, path)
  return fields === undefined ? undefined : decodeManifest(path, fields)
}

/**
 * Validates the fields returned by {@link readChecksummedJson}. `path` is used in error messages. @throws
 * BackupCorruptedError, BACKUP_TOO_NEW
 */
export function decodeManifest(path: string, fields: Record<string, unknown>): Manifest {
  const reader = new FieldReader(path, fields)
  if (fields.product !== product) throw new BackupCorruptedError(path, 0, 'not a backup manifest')
  const format = reader.unsignedInteger('format')
  if (format > manifestFormat) throw backupTooNewError(path, format, manifestFormat)
  if (format < 1) throw new BackupCorruptedError(path, 0, 'invalid field format')

  const { recipients } = fields
  const isRecipient = (key: unknown): key is string => typeof key === 'string' && recipientPattern.test(key)
  if (recipients !== undefined && !(Array.isArray(recipients) && recipients.every(isRecipient)))
    throw reader.invalidField('recipients')

  return {
    id: reader.string('id'),
    apiVersion: reader.oneOf('apiVersion', ['V1', 'V1ttl', 'V2']),
    clusterId: reader.bigint('clusterId'),
    storeId: fields.storeId === undefined ? undefined : reader.unsignedInteger('storeId'),
    ts: reader.bigint('ts'),
    since: fields.since === undefined ? undefined : reader.bigint('since'),
    consistent: reader.oneOf('consistent', [true, false]),
    markTs: reader.bigint('markTs'),
    clockOffsetMs: reader.unsignedInteger('clockOffsetMs'),
    maxClockOffsetMs: reader.unsignedInteger('maxClockOffsetMs'),
    scope: decodeScope(reader.object('scope')),
    keyspaces: reader.objects('keyspaces').map(decodeKeyspace),
    missing: format === 1 ? [] : reader.objects('missing').map(decodeMissing),
    grants: fields.grants === undefined ? undefined : reader.strings('grants'),
    createdBy: reader.string('createdBy'),
    recipients,
    files: reader.objects('files').map((file, index) => decodeFile(file, index, recipients !== undefined)),
  }
}

function decodeScope(reader: FieldReader): Scope {
  const isKeyspace = typeof reader.fields.owner === 'number'
  return {
    owner: isKeyspace ? reader.unsignedInteger('owner', maxKeyspaceId) : reader.oneOf('owner', ['tidb', undefined]),
    mode: reader.oneOf('mode', ['txn', 'raw', undefined]),
    range: { start: reader.hex('start'), end: reader.hex('end') },
  }
}

function decodeMissing(reader: FieldReader): MissingKeyspace {
  return {
    owner: reader.fields.owner === 'tidb' ? 'tidb' : reader.unsignedInteger('owner', maxKeyspaceId),
    since: reader.bigint('since'),
    reason: reader.oneOf('reason', ['unreadable', 'locked']),
  }
}

function decodeKeyspace(reader: FieldReader): RecordedKeyspace {
  const name = reader.string('name')
  if (!keyspaceNamePattern.test(name)) throw reader.invalidField('name')
  return {
    id: reader.unsignedInteger('id', maxKeyspaceId),
    name,
    state: reader.oneOf('state', keyspaceStates),
    createdAt: reader.unsignedInteger('createdAt'),
    config: reader.strings('config'),
    seenTs: reader.bigint('seenTs'),
  }
}

function decodeFile(reader: FieldReader, index: number, isEncrypted: boolean): DataFileEntry {
  const name = reader.string('name')
  // The name becomes part of a file path, so accept only the name that is expected at this index.
  if (name !== dataFileName(index + 1)) throw reader.invalidField('name')
  const sum = reader.object('sum')
  return {
    name,
    sizeBytes: reader.unsignedInteger('sizeBytes'),
    sha256: reader.string('sha256'),
    firstKey: reader.hex('firstKey'),
    lastKey: reader.hex('lastKey'),
    sum: { count: sum.unsignedInteger('count'), bytes: sum.unsignedInteger('bytes'), crc64Xor: sum.bigint('crc64Xor') },
    isEncrypted,
  }
}

function checksumToJson({ count, bytes, crc64Xor }: PairChecksum): object {
  return { count, bytes, crc64Xor: crc64Xor.toString() }
}

/** Reads typed fields from a JSON object and throws `BackupCorruptedError` for a missing or invalid field. */
export class FieldReader {
  readonly #path: string
  readonly fields: Record<string, unknown>

  constructor(path: string, fields: Record<string, unknown>) {
    this.#path = path
    this.fields = fields
  }

  string(name: string): string {
    const value = this.fields[name]
    if (typeof value !== 'string') throw this.invalidField(name)
    return value
  }

  /** Reads an object whose values are strings. */
  strings(name: string): Record<string, string> {
    const object = this.object(name)
    return Object.fromEntries(Object.keys(object.fields).map((key) => [key, object.string(key)]))
  }

  unsignedInteger(name: string, max = Number.MAX_SAFE_INTEGER): number {
    const value = this.fields[name]
    if (typeof value !== 'number' || !Number.isInteger(value) || value < 0 || value > max) throw this.invalidField(name)
    return value
  }

  bigint(name: string): bigint {
    const text = this.string(name)
    if (!/^\d{1,20}$/.test(text)) throw this.invalidField(name)
    return BigInt(text)
  }

  hex(name: string): Uint8Array {
    try {
      return fromHex(this.string(name))
    } catch {
      throw this.invalidField(name)
    }
  }

  oneOf<const T>(name: string, values: readonly T[]): T {
    if (!values.includes(this.fields[name] as T)) throw this.invalidField(name)
    return this.fields[name] as T
  }

  object(name: string, value = this.fields[name]): FieldReader {
    if (typeof value !== 'object' || value === null) throw this.invalidField(name)
    return new FieldReader(this.#path, value as Record<string, unknown>)
  }

  objects(name: string): FieldReader[] {
    const values = this.fields[name]
    if (!Array.isArray(values)) throw this.invalidField(name)
    return values.map((value) => this.object(name, value))
  }

  invalidField(name: string): BackupCorruptedError {
    return new BackupCorruptedError(this.#path, 0, `invalid field ${name}`)
  }
}
