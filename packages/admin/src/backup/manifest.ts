import { type ClusterId, fromHex, type KeyRange, type Timestamp, toHex } from '@stratakv/core'
import type { BackupStorage } from './backup-storage.ts'
import { readChecksummedJson, writeChecksummedJson } from './checksummed-json.ts'
import { BackupCorruptedError, BackupTooNewError } from './errors.ts'
import { combineChecksums, type PairChecksum } from './pair-checksum.ts'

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
/**
 * Latest manifest format version. Format 1 has no `apiVersion` field, and format 2 has no `since`. A backup is written
 * in the lowest format that can describe it, so that older releases can read it.
 */
const manifestFormat = 3

/** The kind of keys in a backup: transactional or raw. */
export type BackupMode = 'txn' | 'raw'

/**
 * The API version of the source cluster. `v1ttl`: raw values can expire. `v2`: raw values can expire, and all keys
 * belong to one keyspace.
 */
export type BackupApiVersion = 'v1' | 'v1ttl' | 'v2'

/** One data file of a backup. */
export interface DataFileEntry {
  readonly name: string
  readonly sizeBytes: number
  /** SHA-256 of the whole file, in hex. */
  readonly sha256: string
  readonly firstKey: Uint8Array
  readonly lastKey: Uint8Array
  readonly sum: PairChecksum
}

/** Describes a backup and lists its files. While the backup is in progress, only finished files are listed. */
export interface Manifest {
  /** Random backup ID, in hex. */
  readonly id: string
  readonly mode: BackupMode
  readonly apiVersion: BackupApiVersion
  /** Keyspace name for `v2`, otherwise empty. Keys are stored without the keyspace prefix. */
  readonly keyspace: string
  readonly clusterId: ClusterId
  /** Timestamp of the snapshot. 0 if there is none, and each raw key has the value that it had when it was read. */
  readonly ts: Timestamp
  /** Set if the backup includes the changes after this timestamp, up to `ts`. */
  readonly since?: Timestamp
  /** False if the backup has a `ts`, but may differ from the snapshot at that timestamp. */
  readonly consistent?: false
  readonly range: KeyRange
  /** Version of the software that took the backup. */
  readonly createdBy: string
  /** Milliseconds since the Unix epoch. */
  readonly startedAtMs: number
  /** Data files, in key order. */
  readonly files: readonly DataFileEntry[]
}

/** Returns the format version of the data files, and of a manifest without `since`. */
export function formatVersionFor(apiVersion: BackupApiVersion): number {
  return apiVersion === 'v1' ? 1 : 2
}

export function dataFileName(fileNumber: number): string {
  return `data-${String(fileNumber).padStart(6, '0')}.skb`
}

export function isDataFileName(name: string): boolean {
  return /^data-\d{6,}\.skb$/.test(name)
}

export function totalChecksum(manifest: Manifest): PairChecksum {
  return combineChecksums(manifest.files.map(({ sum }) => sum))
}

/** Whether the backup is the state at `ts`, so that later changes can be applied to it. */
export function isSnapshot({ ts, consistent }: Manifest): boolean {
  return ts > 0n && consistent !== false
}

/** The first difference in the data that two backups cover. */
export function findSourceDifference(
  expected: Manifest,
  found: Manifest,
): { readonly property: string; readonly expected: string; readonly found: string } | undefined {
  const properties: Record<string, (manifest: Manifest) => string> = {
    cluster: ({ clusterId }) => `${clusterId}`,
    mode: ({ mode }) => mode,
    'API version': ({ apiVersion }) => apiVersion,
    keyspace: ({ keyspace }) => keyspace,
    range: ({ range }) => `[${toHex(range.start)}, ${toHex(range.end)})`,
  }
  return Object.entries(properties)
    .map(([property, format]) => ({ property, expected: format(expected), found: format(found) }))
    .find((each) => each.expected !== each.found)
}

export function writeManifest(fs: BackupStorage, directory: string, name: string, manifest: Manifest): Promise<void> {
  return writeChecksummedJson(fs, directory, name, encodeManifest(manifest))
}

export function encodeManifest(manifest: Manifest): object {
  const format = manifest.since === undefined ? formatVersionFor(manifest.apiVersion) : 3
  return {
    product,
    format,
    id: manifest.id,
    mode: manifest.mode,
    ...(format === 1 ? {} : { apiVersion: manifest.apiVersion, keyspace: manifest.keyspace }),
    clusterId: manifest.clusterId.toString(),
    ts: manifest.ts.toString(),
    since: manifest.since?.toString(),
    consistent: manifest.consistent,
    start: toHex(manifest.range.start),
    end: toHex(manifest.range.end),
    createdBy: manifest.createdBy,
    startedAtMs: manifest.startedAtMs,
    sum: checksumToJson(totalChecksum(manifest)),
    files: manifest.files.map(({ name: fileName, sizeBytes, sha256, firstKey, lastKey, sum }) => ({
      name: fileName,
      sizeBytes,
      sha256,
      firstKey: toHex(firstKey),
      lastKey: toHex(lastKey),
      sum: checksumToJson(sum),
    })),
  }
}

/** Reads a manifest. Returns `undefined` if the file does not exist. @throws BackupCorruptedError, BackupTooNewError */
export async function readManifest(fs: BackupStorage, directory: string, name: string): Promise<Manifest | undefined> {
  const path = `${directory}/${name}`
  const fields = await readChecksummedJson(fs, path)
  return fields === undefined ? undefined : decodeManifest(path, fields)
}

/**
 * Validates the fields returned by {@link readChecksummedJson}. `path` is used in error messages. @throws
 * BackupCorruptedError, BackupTooNewError
 */
export function decodeManifest(path: string, fields: Record<string, unknown>): Manifest {
  const reader = new FieldReader(path, fields)
  if (fields.product !== product) throw new BackupCorruptedError(path, 0, 'not a backup manifest')
  const format = reader.unsignedInteger('format')
  if (format > manifestFormat) throw new BackupTooNewError(path, format, manifestFormat)
  const mode = reader.string('mode')
  if (mode !== 'txn' && mode !== 'raw') throw reader.invalidField('mode')
  const apiVersion = format === 1 ? 'v1' : reader.string('apiVersion')
  if (apiVersion !== 'v1' && apiVersion !== 'v1ttl' && apiVersion !== 'v2') throw reader.invalidField('apiVersion')
  if (!Array.isArray(fields.files)) throw reader.invalidField('files')
  return {
    id: reader.string('id'),
    mode,
    apiVersion,
    keyspace: format === 1 ? '' : reader.string('keyspace'),
    clusterId: reader.bigint('clusterId'),
    ts: reader.bigint('ts'),
    ...(format < 3 ? {} : { since: reader.bigint('since') }),
    ...(fields.consistent === false ? { consistent: false } : {}),
    range: { start: reader.hex('start'), end: reader.hex('end') },
    createdBy: reader.string('createdBy'),
    startedAtMs: reader.unsignedInteger('startedAtMs'),
    files: fields.files.map((file: unknown, index) => decodeFile(path, file, index)),
  }
}

function decodeFile(path: string, file: unknown, index: number): DataFileEntry {
  const reader = new FieldReader(path, asObject(path, file))
  const name = reader.string('name')
  // The name becomes part of a file path, so accept only the name that is expected at this index.
  if (name !== dataFileName(index + 1)) throw reader.invalidField('name')
  const sumReader = new FieldReader(path, asObject(path, reader.fields.sum))
  return {
    name,
    sizeBytes: reader.unsignedInteger('sizeBytes'),
    sha256: reader.string('sha256'),
    firstKey: reader.hex('firstKey'),
    lastKey: reader.hex('lastKey'),
    sum: {
      count: sumReader.unsignedInteger('count'),
      bytes: sumReader.unsignedInteger('bytes'),
      crc64Xor: sumReader.bigint('crc64Xor'),
    },
  }
}

function checksumToJson({ count, bytes, crc64Xor }: PairChecksum): object {
  return { count, bytes, crc64Xor: crc64Xor.toString() }
}

function asObject(path: string, value: unknown): Record<string, unknown> {
  if (typeof value !== 'object' || value === null)
    throw new BackupCorruptedError(path, 0, 'a file entry is not an object')
  return value as Record<string, unknown>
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

  unsignedInteger(name: string): number {
    const value = this.fields[name]
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) throw this.invalidField(name)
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

  invalidField(name: string): BackupCorruptedError {
    return new BackupCorruptedError(this.#path, 0, `invalid field ${name}`)
  }
}
