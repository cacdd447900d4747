import type { ClusterId, FileSystem, Region, StoreMeta, Timestamp } from '@stratakv/core'
import { isMemberStore } from './member/member-directory.ts'
import { recoverMetadata } from './metadata-format.ts'
import { metadataFileName } from './metadata-store.ts'
import { decodeRegion, decodeStore, type EntrySource, metadataKeys, PersistedValues } from './persisted-values.ts'

/** The persisted state of a stopped PD. */
export interface PlacementDriverRecords {
  readonly clusterId: ClusterId
  readonly memberId: bigint
  readonly isBootstrapped: boolean
  readonly stores: readonly StoreMeta[]
  readonly regions: readonly Region[]
  readonly gcSafePoint: Timestamp
  /** Unix time that no issued timestamp exceeds. */
  readonly timestampLimitMs: number
  /** Size of a torn record that a crash has left at the end of the file. It is truncated at the next startup. */
  readonly tornBytes: number
}

/**
 * Reads PD's metadata file without opening PD or modifying anything. Returns `undefined` if there is no file, or if it
 * belongs to a member that has not joined a cluster yet.
 *
 * @throws PD_METADATA_CORRUPTION, PD_METADATA_VERSION, PD_METADATA_VALUE
 */
export async function readPlacementDriverRecords(
  fs: FileSystem,
  directory: string,
): Promise<PlacementDriverRecords | undefined> {
  const path = `${directory}/${metadataFileName}`
  const file = await readMetadataFile(fs, path)
  if (file === undefined) return undefined
  const source = entrySource(path, file.state)
  if (isMemberStore(source) && source.get(metadataKeys.clusterId) === undefined) return undefined
  const values = new PersistedValues(source)
  for (const key of [metadataKeys.memberId, metadataKeys.idWindowEnd, metadataKeys.tsoWindowEnd]) {
    values.required(key, values.decimal(key))
  }
  return {
    clusterId: values.required(metadataKeys.clusterId, values.decimal(metadataKeys.clusterId)),
    memberId: values.decimal(metadataKeys.memberId)!,
    isBootstrapped: values.safeInteger(metadataKeys.bootstrapTime) !== undefined,
    stores: values.decodeAll(metadataKeys.storePrefix, decodeStore),
    regions: values.decodeAll(metadataKeys.regionPrefix, decodeRegion),
    gcSafePoint: values.decimal(metadataKeys.gcSafePoint) ?? 0n,
    timestampLimitMs: Number(values.decimal(metadataKeys.tsoWindowEnd)),
    tornBytes: file.tornBytes,
  }
}

/** Returns `undefined` if there is no file. @throws PD_METADATA_CORRUPTION, PD_METADATA_VERSION */
export async function readMetadataFile(
  fs: FileSystem,
  path: string,
): Promise<{ readonly state: Map<string, Uint8Array>; readonly tornBytes: number } | undefined> {
  if ((await fs.stat(path)) === undefined) return undefined
  const file = await fs.open(path, 'read')
  try {
    const buffer = new Uint8Array(await file.sizeBytes())
    const bytes = buffer.subarray(0, await file.readAt(buffer, 0))
    const { state, validBytes } = recoverMetadata(path, bytes)
    return { state, tornBytes: bytes.length - validBytes }
  } finally {
    await file.close()
  }
}

/** A live view of `state`. */
export function entrySource(path: string, state: ReadonlyMap<string, Uint8Array>): EntrySource {
  return {
    path,
    get: (key) => state.get(key),
    entries: (prefix) =>
      [...state].filter(([key]) => key.startsWith(prefix)).sort(([left], [right]) => (left < right ? -1 : 1)),
  }
}
