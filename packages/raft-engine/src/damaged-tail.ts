import { type Checksum, type File, MiB } from '@stratakv/core'
import { SyncMarkers, syncMarkerBytes, syncMarkerLengthAt } from './format/sync-marker.ts'

const windowBytes = MiB(1)

/**
 * What follows the first invalid batch of a file.
 *
 * Valid batches there prove nothing, because a disk may persist the writes since the last sync in any order. A sync
 * marker does: the invalid batch was durable, and has been damaged since.
 */
export type DamagedTail =
  | { readonly wasSynced: true }
  /** From `dataEnd` on there is only preallocated space, or what the file held before it was recycled. */
  | { readonly wasSynced: false; readonly dataEnd: number }

/** Reads the file from `offset`, where its first invalid batch begins, up to the next sync marker or to its end. */
export async function examineDamage(
  file: File,
  offset: number,
  signature: number,
  checksum: Checksum,
): Promise<DamagedTail> {
  const markers = new SyncMarkers(checksum)
  const sizeBytes = await file.sizeBytes()
  // A marker may straddle the end of a window.
  const buffer = new Uint8Array(Math.min(windowBytes + syncMarkerBytes, sizeBytes - offset))
  let zerosStart = offset
  let staleStart = sizeBytes

  for (let start = offset; start < sizeBytes; start += windowBytes) {
    const window = buffer.subarray(0, await file.readAt(buffer, start))
    for (let found = syncMarkerLengthAt - 1; ;) {
      found = window.indexOf(syncMarkerBytes, found + 1)
      if (found < 0) break
      const at = found - syncMarkerLengthAt
      const markerSignature = markers.signatureAt(window, at, start + at)
      if (markerSignature === signature) return { wasSynced: true }
      if (markerSignature !== undefined) staleStart = Math.min(staleStart, start + at)
    }

    let length = window.length
    while (length > 0 && window[length - 1] === 0) length--
    if (length > 0) zerosStart = start + length
  }
  return { wasSynced: false, dataEnd: Math.min(zerosStart, staleStart) }
}
