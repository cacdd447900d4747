import { compareBytes, type FileSystem, type KeyRange, keyInRange, type Random } from '@stratakv/core'
import { assert, releaseAll } from '@stratakv/core/internal'
import type { BackupChain } from './backup-chain.ts'
import type { BackupFile, BackupStorage } from './backup-storage.ts'
import { decodeValue, encodeValue, readChanges } from './change-log.ts'
import type { Mutation } from './cluster.ts'
import { type DataFileDeps, DataFileWriter, type FileOpener, readDataFile } from './data-file.ts'
import { randomId } from './manifest.ts'
import { mergeMutations, type SortedMutations } from './sorted-mutations.ts'
import { readPairs } from './verify-backup.ts'

export interface BackupStateDeps extends DataFileDeps {
  readonly fs: BackupStorage
  readonly random: Random
  /** Where changes are sorted if they do not fit in memory. */
  readonly temporary: { readonly fs: FileSystem; readonly directory: string }
}

export interface BackupStateOptions {
  /** The keys that will be read. Changes of other keys are dropped. */
  readonly ranges: readonly KeyRange[]
  /** Memory for sorting changes. */
  readonly sortBufferBytes: number
  readonly signal?: AbortSignal | undefined
}

/** Memory of a change beyond its key and value: three objects and a map entry. */
const changeOverheadBytes = 300
/** Number of runs of one level that are merged into a run of the next. It bounds the open files and their buffers. */
const mergeWidth = 16

/** A sorted sequence of the net changes of some period. */
interface Run {
  readonly level: number
  read(): SortedMutations
  close(): Promise<void>
}

/**
 * The keys and values of a chain at its timestamp, in key order: the full backup, merged with the last change of each key.
 * The changes are put into key order by an external merge sort.
 */
export class BackupState implements AsyncDisposable {
  readonly #deps: BackupStateDeps
  readonly #chain: BackupChain
  readonly #options: BackupStateOptions
  /** Oldest first. */
  readonly #runs: Run[] = []

  private constructor(deps: BackupStateDeps, chain: BackupChain, options: BackupStateOptions) {
    this.#deps = deps
    this.#chain = chain
    this.#options = options
  }

  /** Reads and sorts the changes. @throws BackupCorruptedError, or an error of the temporary directory */
  static async open(deps: BackupStateDeps, chain: BackupChain, options: BackupStateOptions): Promise<BackupState> {
    const state = new BackupState(deps, chain, options)
    try {
      await state.#sortChanges()
      return state
    } catch (error) {
      await state[Symbol.asyncDispose]()
      throw error
    }
  }

  /** It may be called repeatedly. The result has deletions, and may have keys outside `ranges`. */
  read(): SortedMutations {
    const { directory, full } = this.#chain
    const pairs = readPairs(this.#deps, directory, full, this.#options.ranges)
    return mergeMutations([pairs, ...this.#runs.map((run) => run.read())])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await releaseAll(this.#runs.splice(0))
  }

  async #sortChanges(): Promise<void> {
    const { ranges, sortBufferBytes, signal } = this.#options
    const latest = new Map<string, Mutation>()
    let bufferedBytes = 0
    const takeRun = (): Run => {
      const sorted = [...latest.values()].sort((left, right) => compareBytes(left.key, right.key))
      latest.clear()
      bufferedBytes = 0
      async function* read() {
        for (let start = 0; start < sorted.length; start += 1024) yield sorted.slice(start, start + 1024)
      }
      return { level: 0, read, close: async () => {} }
    }

    let lastTs = 0n
    for (const span of this.#chain.spans) {
      for await (const changes of readChanges(this.#deps, span)) {
        signal?.throwIfAborted()
        for (const change of changes) {
          const { key, value, timestamp } = change
          assert(timestamp >= lastTs, 'changes must be replayed in commit order')
          lastTs = timestamp
          // Replaced and dropped changes count too, because the others keep the blocks that they share in memory.
          bufferedBytes += key.length + (value?.length ?? 0) + changeOverheadBytes
          if (!ranges.some(({ start, end }) => keyInRange(key, start, end))) continue
          latest.set(Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1'), change)
        }
        if (bufferedBytes >= sortBufferBytes) await this.#spill(takeRun())
      }
    }

    if (latest.size > 0) this.#runs.push(takeRun())
  }

  async #spill(run: Run): Promise<void> {
    this.#runs.push(await this.#writeRun(run.read(), 0))
    for (let level = 0; this.#runs.at(-mergeWidth)?.level === level; level++) {
      const inputs = this.#runs.slice(-mergeWidth).map((each) => each.read())
      const merged = await this.#writeRun(mergeMutations(inputs), level + 1)
      await releaseAll(this.#runs.splice(-mergeWidth, mergeWidth, merged))
    }
  }

  /** Writes a data file that has no name, so that it disappears with the process. */
  async #writeRun(mutations: SortedMutations, level: number): Promise<Run> {
    const { temporary, checksum, random } = this.#deps
    const path = `${temporary.directory}/stratakv-restore-${randomId(random)}`
    const file = await temporary.fs.open(path, 'create-new')
    try {
      await temporary.fs.remove(path)
      const deps = { fs: keptOpen(file), checksum }
      const writer = await DataFileWriter.create(deps, path, 1, { compress: false })
      for await (const batch of mutations) {
        this.#options.signal?.throwIfAborted()
        for (const mutation of batch) await writer.add({ ...mutation, value: encodeValue(mutation.value) })
      }
      const entry = await writer.finish()
      async function* read() {
        for await (const pairs of readDataFile(deps, path, entry, 1))
          yield pairs.map((pair) => ({ ...pair, value: decodeValue(pair.value) }))
      }
      return { level, read, close: () => file.close() }
    } catch (error) {
      await file.close()
      throw error
    }
  }
}

/** Opens every path as `file`, which is neither synced nor closed. */
function keptOpen(file: BackupFile): FileOpener {
  return {
    open: async () => ({
      sizeBytes: () => file.sizeBytes(),
      readAt: (buffer, offset) => file.readAt(buffer, offset),
      append: (chunks) => file.append(chunks),
      sync: async () => {},
      close: async () => {},
    }),
  }
}
