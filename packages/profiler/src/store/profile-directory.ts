import { type FileLock, FileLockedError, type FileSystem, type Instant, StrataError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { type MergeQuery, type ProfileEntry, type ProfileQuery, type Profiles, profileKindCheck } from '../profile.ts'
import { hourMs } from './hourly-merge.ts'
import { ProfileStore, type ProfileStoreDeps, type ProfileStoreOptions } from './profile-store.ts'
import { coveringEntries, mergeTimeRange } from './stored-merge.ts'

const queryShape = { from: is.anyNumber, to: is.anyNumber, kind: profileKindCheck, thread: is.optional(is.string) }
const listQueryCheck = is.options<ProfileQuery>(queryShape)
const mergeQueryCheck = is.object<MergeQuery>({ ...queryShape, kind: is.oneOf('cpu', 'heap') })

/** Process 0 uses the directory itself, so a service with one process has no subdirectory. */
const pathOf = (directory: string, process: number) => (process === 0 ? directory : `${directory}/process-${process}`)

async function listProcesses(fs: FileSystem, directory: string): Promise<number[]> {
  const numbers = (await fs.list(directory)).flatMap(({ name }) => /^process-([1-9]\d*)$/.exec(name)?.[1] ?? [])
  return [0, ...numbers.map(Number)]
}

async function tryLock(fs: FileSystem, path: string): Promise<FileLock | undefined> {
  await fs.createDirectory(path)
  try {
    return await fs.lock(`${path}/LOCK`)
  } catch (error) {
    if (error instanceof FileLockedError) return undefined
    throw error
  }
}

/** Applies the limits to the stores that no process has open, as after a service has been scaled down. */
async function reclaimUnusedStores(deps: ProfileStoreDeps, directory: string, limits: ProfileStoreOptions) {
  for (const process of await listProcesses(deps.fileSystem, directory)) {
    const path = pathOf(directory, process)
    const lock = path === limits.directory ? undefined : await tryLock(deps.fileSystem, path)
    if (lock === undefined) continue
    try {
      const store = await ProfileStore.open(deps, { ...limits, directory: path })
      await store.reclaimSpace()
    } finally {
      await lock.release()
    }
  }
}

/**
 * The profiles of all processes that share a directory. Each process locks a store, and only the holder of a lock
 * changes that store. The indexes of the others are read for each query, so memory does not grow with their number.
 */
export class ProfileDirectory implements Profiles {
  /** The store that this process writes. */
  readonly store: ProfileStore
  readonly #deps: ProfileStoreDeps
  readonly #options: ProfileStoreOptions
  readonly #process: number
  #lock: FileLock | undefined

  private constructor(
    deps: ProfileStoreDeps,
    options: ProfileStoreOptions,
    process: number,
    lock: FileLock,
    store: ProfileStore,
  ) {
    this.#deps = deps
    this.#options = options
    this.#process = process
    this.#lock = lock
    this.store = store
  }

  /** Takes the first free store, so a restarted process continues that of its predecessor. @throws FileIoError */
  static async open(deps: ProfileStoreDeps, options: ProfileStoreOptions): Promise<ProfileDirectory> {
    let nextReclaim: Instant = deps.clock.now()
    const beforeReclaim = async (limits: ProfileStoreOptions) => {
      if (deps.clock.now() < nextReclaim) return
      nextReclaim = deps.clock.now() + hourMs
      // A fault in another store must not suspend this one. Queries of that store report it.
      await reclaimUnusedStores(deps, options.directory, limits).catch((error) => {
        if (!(error instanceof StrataError)) throw error
      })
    }

    for (let process = 0; ; process++) {
      const directory = pathOf(options.directory, process)
      const lock = await tryLock(deps.fileSystem, directory)
      if (lock === undefined) continue
      try {
        const store = await ProfileStore.open({ ...deps, beforeReclaim }, { ...options, directory })
        return new ProfileDirectory(deps, options, process, lock, store)
      } catch (error) {
        await lock.release()
        throw error
      }
    }
  }

  async list(query: ProfileQuery = {}): Promise<readonly ProfileEntry[]> {
    checkArgument('query', query, listQueryCheck)
    const lists: (readonly ProfileEntry[])[] = []
    for (const process of await listProcesses(this.#deps.fileSystem, this.#options.directory)) {
      const entries = (await this.#storeOf(process, query)).list(query)
      lists.push(process === 0 ? entries : entries.map((entry) => ({ ...entry, process })))
    }
    return lists.flat().sort((left, right) => right.unixMs - left.unixMs)
  }

  async read(entry: Parameters<Profiles['read']>[0]): Promise<Uint8Array | undefined> {
    return (await this.#storeOf(entry.process ?? 0, { from: entry.unixMs, to: entry.unixMs + 1 })).read(entry)
  }

  async covering(query: MergeQuery): Promise<readonly ProfileEntry[]> {
    checkArgument('query', query, mergeQueryCheck)
    return coveringEntries(this, query)
  }

  async merged(query: MergeQuery): Promise<Uint8Array | undefined> {
    checkArgument('query', query, mergeQueryCheck)
    return mergeTimeRange(this, query)
  }

  /** Waits for pending writes, and frees the store for another process. Queries still work. */
  async close(): Promise<void> {
    await this.store.close()
    const lock = this.#lock
    this.#lock = undefined
    await lock?.release()
  }

  async #storeOf(process: number, range: ProfileQuery): Promise<Pick<ProfileStore, 'list' | 'read'>> {
    if (process === this.#process && this.#lock !== undefined) return this.store
    const directory = pathOf(this.#options.directory, process)
    return ProfileStore.view(this.#deps, { ...this.#options, directory }, range)
  }
}
