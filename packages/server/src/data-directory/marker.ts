import { crc32 } from 'node:zlib'
import type { ClusterId, FileSystem } from '@stratakv/core'

/*
 * The marker, <data-dir>/STRATAKV, identifies the directory: one line of JSON, replaced atomically. FORMAT.md
 * specifies it. Field names and their meanings never change.
 */
export const markerFileName = 'STRATAKV'
const product = 'stratakv'
/**
 * The current format version. It is incremented when older versions would misread or corrupt what this version writes.
 */
export const formatVersion = 1
/** Maximum size of a marker that any version may write. Only this much of the file is read. */
const maxMarkerBytes = 4096

/** The config keys that decide which data is kept, and in which files. Durations are in milliseconds. */
export interface DataSettings {
  readonly 'gc.enable'?: boolean
  readonly 'gc.life-time'?: number
  readonly 'raft-engine.enable'?: boolean
}

export interface SavedSettings {
  /** An `application` has opened the directory as an embedded database. */
  readonly savedBy: 'application' | 'server'
  readonly values: DataSettings
}

/** The built-in engines that keep their data in the directory. */
export type DiskEngine = 'rocksdb' | 'sqlite'

/** Content of the marker file. */
export interface Marker {
  /** `custom` if a part replaced the engine. */
  readonly engine: DiskEngine | 'custom'
  /** `undefined` until the first start has created or joined the cluster. */
  readonly clusterId: ClusterId | undefined
  /**
   * Names of the required subdirectories (unrelated to a node's replaceable parts). Empty until the first start has
   * created or joined the cluster.
   */
  readonly parts: readonly string[]
  /** Version of the software that created the directory. */
  readonly createdBy: string | undefined
  /** Version of the software that opened the directory last. */
  readonly lastOpenedBy: string | undefined
  readonly settings?: SavedSettings | undefined
}

export type MarkerReadResult =
  | { readonly kind: 'marker'; readonly marker: Marker }
  /** A valid marker of a newer format. */
  | { readonly kind: 'too-new'; readonly format: number; readonly lastOpenedBy: string | undefined }
  /** The file is valid JSON, but its `product` field is not `stratakv`. */
  | { readonly kind: 'foreign' }
  | { readonly kind: 'corrupted'; readonly reason: string }

/** Encodes a marker as one line, including the newline. */
export function encodeMarker(marker: Marker): string {
  const fields = JSON.stringify({
    product,
    format: formatVersion,
    engine: marker.engine,
    clusterId: marker.clusterId === undefined ? null : marker.clusterId.toString(),
    parts: marker.parts,
    createdBy: marker.createdBy ?? null,
    lastOpenedBy: marker.lastOpenedBy ?? null,
    settings: marker.settings,
  })
  const checksummedText = fields.slice(0, -1)
  return `${checksummedText},"crc32":"${checksumOf(new TextEncoder().encode(checksummedText))}"}\n`
}

const checksumPattern = /,"crc32":"([0-9a-f]{8})"\}\n$/

/** Decodes a marker without doing any I/O. Any single-bit error is detected. */
export function decodeMarker(bytes: Uint8Array): MarkerReadResult {
  const text = new TextDecoder().decode(bytes)
  const trailer = checksumPattern.exec(text)
  // The checksum trailer is ASCII, so its length in bytes is its length in characters.
  if (trailer !== null && checksumOf(bytes.subarray(0, bytes.length - trailer[0].length)) !== trailer[1]) {
    return { kind: 'corrupted', reason: 'its checksum does not match' }
  }

  let fields: Record<string, unknown> | null
  try {
    fields = JSON.parse(text)
  } catch {
    return { kind: 'corrupted', reason: text === '' ? 'it is empty' : 'it is not JSON' }
  }
  if (fields?.product !== product) return { kind: 'foreign' }

  const { format, engine, clusterId, parts, createdBy, lastOpenedBy, settings } = fields
  if (typeof format !== 'number' || !Number.isSafeInteger(format) || format < 1) {
    return { kind: 'corrupted', reason: 'its format version is missing or invalid' }
  }
  if (trailer === null) return { kind: 'corrupted', reason: 'its checksum is missing' }
  const lastOpenedByVersion = typeof lastOpenedBy === 'string' ? lastOpenedBy : undefined
  if (format > formatVersion) return { kind: 'too-new', format, lastOpenedBy: lastOpenedByVersion }

  if (engine !== 'rocksdb' && engine !== 'sqlite' && engine !== 'custom')
    return { kind: 'corrupted', reason: 'its engine is missing or invalid' }
  const hasClusterId = typeof clusterId === 'string' && /^\d{1,20}$/.test(clusterId)
  if (clusterId !== null && !hasClusterId) return { kind: 'corrupted', reason: 'its cluster id is not a number' }
  if (!isStringArray(parts)) return { kind: 'corrupted', reason: 'its "parts" field is not a list of directory names' }
  if (settings !== undefined && !isSavedSettings(settings))
    return { kind: 'corrupted', reason: 'its settings are invalid' }

  return {
    kind: 'marker',
    marker: {
      engine,
      clusterId: hasClusterId ? BigInt(clusterId) : undefined,
      parts,
      createdBy: typeof createdBy === 'string' ? createdBy : undefined,
      lastOpenedBy: lastOpenedByVersion,
      ...(settings && { settings }),
    },
  }
}

/** Reads the marker of a directory. `undefined` when there is none. */
export async function readMarker(fs: FileSystem, directory: string): Promise<MarkerReadResult | undefined> {
  const path = `${directory}/${markerFileName}`
  if ((await fs.stat(path)) === undefined) return undefined
  const file = await fs.open(path, 'read')
  try {
    const bytes = new Uint8Array(maxMarkerBytes)
    const length = await file.readAt(bytes, 0)
    return decodeMarker(bytes.subarray(0, length))
  } finally {
    await file.close()
  }
}

/** Atomically and durably replaces the marker. */
export async function writeMarker(fs: FileSystem, directory: string, marker: Marker): Promise<void> {
  await replaceFile(fs, directory, markerFileName, encodeMarker(marker))
}

/** Atomically and durably replaces a file, by way of `NAME.new`. */
export async function replaceFile(fs: FileSystem, directory: string, name: string, text: string): Promise<void> {
  const tempPath = `${directory}/${name}.new`
  const file = await fs.open(tempPath, 'create')
  try {
    await file.truncate(0)
    await file.append([new TextEncoder().encode(text)])
    await file.sync('all')
  } finally {
    await file.close()
  }
  await fs.rename(tempPath, `${directory}/${name}`)
  await fs.syncDirectory(directory)
}

function isSavedSettings(value: unknown): value is SavedSettings {
  const { savedBy, values } = Object(value)
  if ((savedBy !== 'application' && savedBy !== 'server') || typeof values !== 'object' || values === null) return false
  const lifeTimeMs = values['gc.life-time']
  return (
    (lifeTimeMs === undefined || (typeof lifeTimeMs === 'number' && lifeTimeMs > 0)) &&
    [values['gc.enable'], values['raft-engine.enable']].every((flag) => flag === undefined || typeof flag === 'boolean')
  )
}

function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((name) => typeof name === 'string')
}

function checksumOf(bytes: Uint8Array): string {
  return crc32(bytes).toString(16).padStart(8, '0')
}
