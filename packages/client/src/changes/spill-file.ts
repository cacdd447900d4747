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
  return load && { fs: load('node:fs'), os: load('node:os'), v8: load('node:v8'), zlib: load('node:zlib') }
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
    const { fs, v8, zlib } = this.#node!
    const written: Block[] = []
    let offset = this.#sizeBytes
    try {
      this.#descriptor ??= this.#create()
      for (const changes of blocks) {
        const bytes = v8.serialize(changes)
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
    const { fs, v8, zlib } = this.#node!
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
    return v8.deserialize(bytes)
  }

  /** Frees the disk space. */
  clear(): void {
    if (this.#descriptor !== undefined) this.#node!.fs.closeSync(this.#descriptor)
    this.#descriptor = undefined
    this.#sizeBytes = 0
    this.#blocks.length = 0
  }

  #create(): number {
    const { fs, os } = this.#node!
    const directory = fs.mkdtempSync(`${os.tmpdir()}/stratakv-changes-`)
    try {
      return fs.openSync(`${directory}/spill`, 'wx+', 0o600)
    } finally {
      fs.rmSync(directory, { recursive: true })
    }
  }
}
