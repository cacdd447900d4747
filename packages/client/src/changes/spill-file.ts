import type { Timestamp } from '@stratakv/core'
import type { Change } from './change.ts'
import { ChangesSpillError } from './errors.ts'

/** Sorted changes in the file. */
interface Block {
  readonly minTimestamp: Timestamp
  readonly offset: number
  readonly length: number
  readonly crc32: number
}

/** Looked up at run time, because the client also runs in browsers. */
function nodeModules() {
  const load = globalThis.process?.getBuiltinModule
  return load && { fs: load('node:fs'), os: load('node:os'), zlib: load('node:zlib') }
}

/**
 * A temporary file for the changes that do not fit in a feed's buffer, like the sorter of TiCDC. Stores scan a backlog in
 * key order, so without the file a feed would have to scan all of it again for each buffer that it delivers.
 *
 * The file has no name, so it disappears even if the process crashes. Its I/O is synchronous, but never waits for a sync.
 */
export class SpillFile {
  readonly #node = nodeModules()
  #maxBytes: number
  #descriptor: number | undefined
  #sizeBytes = 0
  /** Ordered by descending `minTimestamp`. */
  readonly #blocks: Block[] = []

  constructor(maxBytes: number) {
    this.#maxBytes = this.#node === undefined ? 0 : maxBytes
  }

  /** `undefined` if the file is empty. */
  get minTimestamp(): Timestamp | undefined {
    return this.#blocks.at(-1)?.minTimestamp
  }

  /** Writes blocks of sorted changes. Returns false, and keeps none of them, if there is no room. */
  write(blocks: Iterable<readonly Change[]>): boolean {
    if (this.#sizeBytes >= this.#maxBytes) return false
    const { fs, zlib } = this.#node!
    const written: Block[] = []
    let offset = this.#sizeBytes
    try {
      this.#descriptor ??= this.#create()
      for (const changes of blocks) {
        const bytes = encodeBlock(changes)
        if (offset + bytes.length > this.#maxBytes) return false
        if (fs.writeSync(this.#descriptor, bytes, 0, bytes.length, offset) < bytes.length) return false
        written.push({ minTimestamp: changes[0]!.timestamp, offset, length: bytes.length, crc32: zlib.crc32(bytes) })
        offset += bytes.length
      }
    } catch {
      // The disk is full or read-only. The feed still works without the file, by fetching changes again.
      this.#maxBytes = 0
      return false
    }
    this.#sizeBytes = offset
    for (const block of written) this.#blocks.push(block)
    this.#blocks.sort((left, right) => Number(right.minTimestamp - left.minTimestamp))
    return true
  }

  /** Removes and returns the block with the lowest timestamp. @throws ChangesSpillError */
  takeBlock(): Change[] {
    const { fs, zlib } = this.#node!
    const { offset, length, crc32 } = this.#blocks.at(-1)!
    const bytes = new Uint8Array(length)
    try {
      fs.readSync(this.#descriptor!, bytes, 0, length, offset)
    } catch (cause) {
      throw new ChangesSpillError(cause)
    }
    if (zlib.crc32(bytes) !== crc32) throw new ChangesSpillError('checksum mismatch')
    this.#blocks.pop()
    if (this.#blocks.length === 0) this.clear()
    return decodeBlock(bytes)
  }

  /** Frees the disk space. */
  clear(): void {
    try {
      if (this.#descriptor !== undefined) this.#node!.fs.closeSync(this.#descriptor)
    } catch {
      // A failed close must not be repeated: it has freed the descriptor, which another file may get.
    }
    this.#descriptor = undefined
    this.#sizeBytes = 0
    this.#blocks.length = 0
  }

  #create(): number {
    const { fs, os } = this.#node!
    const directory = fs.mkdtempSync(`${os.tmpdir()}/stratakv-changes-`)
    try {
      // `clear` must find the descriptor even if the removal fails.
      this.#descriptor = fs.openSync(`${directory}/spill`, 'wx+', 0o600)
      return this.#descriptor
    } finally {
      fs.rmSync(directory, { recursive: true })
    }
  }
}

/** Both timestamps, the expiry time, the lengths of the key and the value, and the kind. A deletion has the length -1. */
const headerBytes = 33

function encodeBlock(changes: readonly Change[]): Uint8Array {
  const bytes = new Uint8Array(
    changes.reduce((sum, { key, value }) => sum + headerBytes + key.length + (value?.length ?? 0), 0),
  )
  const view = new DataView(bytes.buffer)
  let offset = 0
  for (const { kind, key, value, timestamp, startTimestamp, expiresAtUnixSeconds } of changes) {
    view.setBigUint64(offset, timestamp)
    view.setBigUint64(offset + 8, startTimestamp)
    view.setFloat64(offset + 16, expiresAtUnixSeconds)
    view.setUint32(offset + 24, key.length)
    view.setInt32(offset + 28, value?.length ?? -1)
    view.setUint8(offset + 32, kind === 'raw' ? 1 : 0)
    bytes.set(key, offset + headerBytes)
    offset += headerBytes + key.length
    if (value !== undefined) bytes.set(value, offset)
    offset += value?.length ?? 0
  }
  return bytes
}

/** The keys and values are views of `bytes`. */
function decodeBlock(bytes: Uint8Array): Change[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const changes: Change[] = []
  for (let offset = 0; offset < bytes.length;) {
    const keyEnd = offset + headerBytes + view.getUint32(offset + 24)
    const valueBytes = view.getInt32(offset + 28)
    changes.push({
      kind: view.getUint8(offset + 32) === 1 ? 'raw' : 'txn',
      key: bytes.subarray(offset + headerBytes, keyEnd),
      value: valueBytes < 0 ? undefined : bytes.subarray(keyEnd, keyEnd + valueBytes),
      timestamp: view.getBigUint64(offset),
      startTimestamp: view.getBigUint64(offset + 8),
      expiresAtUnixSeconds: view.getFloat64(offset + 16),
    })
    offset = keyEnd + Math.max(0, valueBytes)
  }
  return changes
}
