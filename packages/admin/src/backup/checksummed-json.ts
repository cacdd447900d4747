import { createHash } from 'node:crypto'
import { type BackupStorage, writeWholeFile } from './backup-storage.ts'
import { BackupCorruptedError } from './errors.ts'

/** Maximum size of a JSON file that is read. It is enough for the manifest of a 10 TiB backup. */
const maxFileBytes = 64 * 1024 * 1024
const checksumPattern = /,"sha256":"([0-9a-f]{64})"\}\n$/

/**
 * Encodes a JSON object and appends a `sha256` field. The checksum covers all bytes up to, but excluding, the comma
 * that precedes this field.
 */
export function encodeChecksummedJson(fields: object): string {
  const payload = JSON.stringify(fields).slice(0, -1)
  return `${payload},"sha256":"${sha256(new TextEncoder().encode(payload))}"}\n`
}

/** Verifies the checksum and returns the fields. Detects any modified byte. @throws BackupCorruptedError */
export function decodeChecksummedJson(path: string, bytes: Uint8Array): Record<string, unknown> {
  const text = new TextDecoder().decode(bytes)
  const match = checksumPattern.exec(text)
  if (match === null) throw new BackupCorruptedError(path, 0, 'checksum is missing')
  if (sha256(bytes.subarray(0, bytes.length - match[0].length)) !== match[1]) {
    throw new BackupCorruptedError(path, 0, 'checksum mismatch')
  }
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new BackupCorruptedError(path, 0, 'invalid JSON', { cause })
  }
}

/** Reads a checksummed JSON file. Returns `undefined` if it does not exist. @throws BackupCorruptedError */
export async function readChecksummedJson(
  fs: BackupStorage,
  path: string,
): Promise<Record<string, unknown> | undefined> {
  if ((await fs.stat(path)) === undefined) return undefined
  const file = await fs.open(path, 'read')
  try {
    const sizeBytes = await file.sizeBytes()
    if (sizeBytes > maxFileBytes) throw new BackupCorruptedError(path, 0, `file is too large (${sizeBytes} bytes)`)
    const bytes = new Uint8Array(sizeBytes)
    return decodeChecksummedJson(path, bytes.subarray(0, await file.readAt(bytes, 0)))
  } finally {
    await file.close()
  }
}

/** Atomically and durably writes or replaces a checksummed JSON file. */
export function writeChecksummedJson(
  fs: BackupStorage,
  directory: string,
  name: string,
  fields: object,
): Promise<void> {
  return writeWholeFile(fs, `${directory}/${name}`, new TextEncoder().encode(encodeChecksummedJson(fields)))
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
