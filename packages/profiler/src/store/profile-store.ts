import { type Clock, type FileSystem, type Instant, StrataError } from '@stratakv/core'
import type { MergedQuery, ProfileEntry, ProfileQuery, Profiles } from '../profile.ts'
import { expiredShelves, type RetentionLimits, type ShelfSize } from './retention.ts'
import { Shelf, shelfPlace, shelfPlaceOf } from './shelf.ts'
import { coveringEntries, mergedTime } from './stored-merge.ts'

export interface ProfileStoreDeps {
  readonly fileSystem: FileSystem
  readonly clock: Clock
  /** Called with the reason when profiles cannot be written, and with `undefined` on recovery. */
  readonly onTrouble: (reason: string | undefined) => void
}

export interface ProfileStoreOptions extends RetentionLimits {
  /** For this store's exclusive use. Created if missing. */
  readonly directory: string
}

/** How long to suspend writes after a failure. */
const backOffMs = 5 * 60_000

/**
 * On-disk profile storage with age and size limits. A full or failing disk only loses profiles: no method except `open`
 * and `read` rejects.
 */
export class ProfileStore implements Profiles {
  readonly #deps: ProfileStoreDeps
  #options: ProfileStoreOptions
  #shelves: Shelf[]
  /** Serializes writes. */
  #writing: Promise<void> = Promise.resolve()
  #trouble: { readonly reason: string; readonly until: Instant } | undefined

  private constructor(deps: ProfileStoreDeps, options: ProfileStoreOptions, shelves: Shelf[]) {
    this.#deps = deps
    this.#options = options
    this.#shelves = shelves
  }

  /** Loads the existing segments, and finishes deletions that a crash interrupted. @throws FileIoError */
  static async open(deps: ProfileStoreDeps, options: ProfileStoreOptions): Promise<ProfileStore> {
    const { fileSystem: fs } = deps
    const shelves: Shelf[] = []
    for (const tier of ['recent', 'merged'] as const) {
      const directory = `${options.directory}/${tier}`
      await fs.createDirectory(directory)
      for (const { name } of await fs.list(directory)) {
        const place = shelfPlaceOf(options.directory, tier, name)
        if (place === undefined) continue
        const shelf = await Shelf.open(fs, place)
        if (shelf.entries.length > 0) shelves.push(shelf)
        else await fs.removeDirectory(place.path)
      }
    }
    return new ProfileStore(deps, options, shelves)
  }

  /** Total size of all profiles on disk. */
  get byteCount(): number {
    return this.#shelves.reduce((sum, { byteCount }) => sum + byteCount, 0)
  }

  /** Changes the limits. They are applied when the next profile is written. */
  limit(limits: RetentionLimits): void {
    this.#options = { ...this.#options, ...limits }
  }

  list({ from = 0, to = Number.POSITIVE_INFINITY, kind, thread }: ProfileQuery = {}): readonly ProfileEntry[] {
    const found: ProfileEntry[] = []
    for (const { entries } of this.#shelves) {
      for (const { entry } of entries) {
        if (entry.unixMs < from || entry.unixMs >= to) continue
        if ((kind ?? entry.kind) === entry.kind && (thread ?? entry.thread) === entry.thread) found.push(entry)
      }
    }
    return found.sort((left, right) => right.unixMs - left.unixMs)
  }

  async read(asked: Pick<ProfileEntry, 'kind' | 'thread' | 'unixMs' | 'durationMs'>): Promise<Uint8Array | undefined> {
    for (const shelf of this.#shelves) {
      const found = shelf.entries.findLast(
        ({ entry: { kind, thread, unixMs, durationMs, state } }) =>
          kind === asked.kind &&
          thread === asked.thread &&
          unixMs === asked.unixMs &&
          durationMs === asked.durationMs &&
          state === 'finished',
      )
      if (found !== undefined) return shelf.read(found)
    }
    return undefined
  }

  covering(query: MergedQuery): readonly ProfileEntry[] {
    return coveringEntries(this, query)
  }

  merged(query: MergedQuery): Promise<Uint8Array | undefined> {
    return mergedTime(this, query)
  }

  /**
   * Stores a profile, deleting the oldest ones if necessary. If the write fails, the entry is listed as failed, with
   * the reason, until the process exits.
   *
   * @param data empty for an entry that is not `finished`
   */
  put(entry: Omit<ProfileEntry, 'byteCount'>, data: Uint8Array, tier: ShelfSize['tier'] = 'recent'): Promise<void> {
    const written = this.#writing.then(() => this.#put({ ...entry, byteCount: data.length }, data, tier))
    // Unexpected errors go to the caller and must not block later writes.
    this.#writing = written.catch(() => {})
    return written
  }

  /** Waits for running writes. */
  async close(): Promise<void> {
    await this.#writing
  }

  async #put(entry: ProfileEntry, data: Uint8Array, tier: ShelfSize['tier']): Promise<void> {
    const { fileSystem: fs, clock } = this.#deps
    const place = shelfPlace(this.#options.directory, tier, entry.unixMs)
    const find = () => this.#shelves.find(({ path }) => path === place.path)
    let reason = this.#trouble !== undefined && clock.now() < this.#trouble.until ? this.#trouble.reason : undefined
    try {
      reason ??= await this.#makeRoom()
      if (reason === undefined) {
        await fs.createDirectory(place.path)
        if (find() === undefined) this.#shelves.push(new Shelf(fs, place))
        await find()!.add(entry, data)
        if (this.#trouble !== undefined) this.#deps.onTrouble(undefined)
        this.#trouble = undefined
        return
      }
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      reason = error.message
    }
    if (reason !== this.#trouble?.reason) this.#deps.onTrouble(reason)
    if (this.#trouble === undefined || clock.now() >= this.#trouble.until) {
      this.#trouble = { reason, until: clock.now() + backOffMs }
    }
    if (find() === undefined) this.#shelves.push(new Shelf(fs, place))
    find()!.remember(entry.state === 'finished' ? { ...entry, state: 'failed', reason, byteCount: 0 } : entry)
  }

  /** Deletes expired segments. Returns a reason if there is still too little disk space. */
  async #makeRoom(): Promise<string | undefined> {
    const { fileSystem: fs, clock } = this.#deps
    const { directory, minFreeBytes } = this.#options
    const { availableBytes } = await fs.diskSpace(directory)
    const expired = new Set(expiredShelves(this.#shelves, this.#options, clock.unixMs(), availableBytes))
    this.#shelves = this.#shelves.filter((shelf) => !expired.has(shelf))
    for (const { path } of expired) await fs.removeDirectory(path)
    if (availableBytes >= minFreeBytes) return undefined
    const { availableBytes: leftBytes } = await fs.diskSpace(directory)
    if (leftBytes >= minFreeBytes) return undefined
    const toMiB = (bytes: number) => `${Math.floor(bytes / 2 ** 20)} MiB`
    return `not enough disk space for profiles: ${toMiB(leftBytes)} available, ${toMiB(minFreeBytes)} must stay free`
  }
}
