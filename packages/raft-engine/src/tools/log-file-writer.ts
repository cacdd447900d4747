import type { File, FileSystem } from '@stratakv/core'

/** Writes are buffered up to this size. */
const flushBytes = 1024 * 1024

/** Writes a file sequentially, overwriting any existing file. */
export class LogFileWriter {
  readonly #handle: File
  #chunks: Uint8Array[] = []
  #pendingBytes = 0
  #writtenBytes = 0

  private constructor(handle: File) {
    this.#handle = handle
  }

  static async create(fs: FileSystem, path: string): Promise<LogFileWriter> {
    const handle = await fs.open(path, 'create')
    try {
      await handle.truncate(0)
    } catch (error) {
      await handle.close()
      throw error
    }
    return new LogFileWriter(handle)
  }

  get lengthBytes(): number {
    return this.#writtenBytes + this.#pendingBytes
  }

  /** The bytes must not change after this call. */
  async write(bytes: Uint8Array): Promise<void> {
    this.#chunks.push(bytes)
    this.#pendingBytes += bytes.length
    if (this.#pendingBytes >= flushBytes) await this.#flush()
  }

  /** Makes the file durable and closes it. Its name is not durable until the directory is synced. */
  async finish(): Promise<void> {
    await this.#flush()
    await this.#handle.sync('all')
    await this.#handle.close()
  }

  /** Closes the file after a failure. What was written so far stays on disk. */
  abort(): Promise<void> {
    return this.#handle.close()
  }

  async #flush(): Promise<void> {
    const chunks = this.#chunks
    const bytes = this.#pendingBytes
    this.#chunks = []
    this.#pendingBytes = 0
    if (bytes === 0) return
    await this.#handle.writeAt(chunks, this.#writtenBytes)
    this.#writtenBytes += bytes
  }
}
