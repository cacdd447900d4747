import { deserialize, serialize } from 'node:v8'
import { crc32 } from 'node:zlib'
import type { FileSystem } from '@stratakv/core'
import { parentDirectory } from '@stratakv/core/internal'
import type { SavedHistory } from './store-history.ts'

/** The file format version. Files with another version are ignored. */
const format = 1

const checksumBytes = 4

/**
 * Reads a saved history. Returns `undefined` if the file is missing, corrupted or in another format.
 * @throws FileIoError
 */
export async function readHistoryFile(fs: FileSystem, path: string): Promise<SavedHistory | undefined> {
  if ((await fs.stat(path)) === undefined) return undefined
  const file = await fs.open(path, 'read')
  try {
    const bytes = new Uint8Array(await file.sizeBytes())
    return decodeHistory(bytes.subarray(0, await file.readAt(bytes, 0)))
  } finally {
    await file.close()
  }
}

/** Atomically and durably replaces the saved history. @throws NoSpaceError, FileIoError */
export async function writeHistoryFile(fs: FileSystem, path: string, content: SavedHistory): Promise<void> {
  const bytes = encodeHistory(content)
  const temporary = `${path}.new`
  const file = await fs.open(temporary, 'create')
  try {
    await file.truncate(0)
    await file.append([bytes])
    await file.sync('all')
  } finally {
    await file.close()
  }
  await fs.rename(temporary, path)
  await fs.syncDirectory(parentDirectory(path))
}

function encodeHistory(content: SavedHistory): Uint8Array {
  const body = serialize({ format, ...content })
  const bytes = new Uint8Array(checksumBytes + body.length)
  new DataView(bytes.buffer).setUint32(0, crc32(body), true)
  bytes.set(body, checksumBytes)
  return bytes
}

function decodeHistory(bytes: Uint8Array): SavedHistory | undefined {
  const body = bytes.subarray(checksumBytes)
  const isChecksumValid =
    body.length > 0 && new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(0, true) === crc32(body)
  if (!isChecksumValid) return undefined
  const content = deserialize(body) as SavedHistory & { readonly format: number }
  return content.format === format ? content : undefined
}
