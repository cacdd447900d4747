import { type Clock, FileNotFoundError, type FileSystem, type Instant, StrataError } from '@stratakv/core'
import type { ProfileEntry, ProfileQuery } from '../profile.ts'
import { type RetentionLimits, type SegmentInfo, segmentsToDelete } from './retention.ts'
import { parseSegmentName, Segment, segmentLocation } from './segment.ts'

export interface ProfileStoreDeps {
  readonly fileSystem: FileSystem
  readonly clock: Clock
  /** Called with the reason when profiles cannot be written, and with `undefined` on recovery. */
  readonly onErrorChange: (reason: string | undefined) => void
  /** Frees space outside this store, before the store deletes profiles of its own. */
  readonly beforeReclaim?: (options: ProfileStoreOptions) => Promise<void>
}

export interface ProfileStoreOptions extends RetentionLimits {
  /** A directory for this `ProfileStore`'s exclusive use. Created if missing. */
  readonly directory: string
}

/** How long to suspend writes after a failure. */
const backoffMs = 5 * 60_000

const tiers = ['recent', 'merged'] as const

async function readSegments(fs: FileSystem, directory: string, range: ProfileQuery): Promise<Segment[]> {
  const { from = 0, to = Number.POSITIVE_INFINITY } = range
  // The owner may not have created a directory yet, or be deleting a segment.
  const ignoreMissing = (error: unknown) => (error instanceof FileNotFoundError ? undefined : Promise.reject(error))

  const segments: Segment[] = []
  for (const tier of tiers) {
    for (const { name } of (await fs.list(`${directory}/${tier}`).catch(ignoreMissing)) ?? []) {
      const location = parseSegmentName(directory, tier, name)
      if (location === undefined || location.endMs <= from || location.beginMs >= to) continue
      const segment = await Segment.open(fs, location).catch(ignoreMissing)
      if (segment !== undefined) segments.push(segment)
    }
  }
  return segments
}

/**
 * On-disk profile storage with age and size limits. If the disk is full or failing, profiles are dropped; only `open`
 * and `read` can reject.
 */
export class ProfileStore {
  readonly #deps: ProfileStoreDeps
  #options: ProfileStoreOptions
  #segments: Segment[]
  /** Serializes writes. */
  #writeQueue: Promise<void> = Promise.resolve()
  #failure: { readonly reason: string; readonly until: Instant } | undefined

  private constructor(deps: ProfileStoreDeps, options: ProfileStoreOptions, segments: Segment[]) {
    this.#deps = deps
    this.#options = options
    this.#segments = segments
  }

  /** Loads the existing segments, and finishes deletions that a crash interrupted. @throws FileIoError */
  static async open(deps: ProfileStoreDeps, options: ProfileStoreOptions): Promise<ProfileStore> {
    const { fileSystem: fs } = deps
    for (const tier of tiers) await fs.createDirectory(`${options.directory}/${tier}`)
    const segments: Segment[] = []
    for (const segment of await readSegments(fs, options.directory, {})) {
      if (segment.entries.length > 0) segments.push(segment)
      else await fs.removeDirectory(segment.path)
    }
    return new ProfileStore(deps, options, segments)
  }

  /** Loads a time range of a store that another process may be writing, and changes nothing. @throws FileIoError */
  static async view(
    deps: ProfileStoreDeps,
    options: ProfileStoreOptions,
    range: ProfileQuery,
  ): Promise<Pick<ProfileStore, 'list' | 'read'>> {
    return new ProfileStore(deps, options, await readSegments(deps.fileSystem, options.directory, range))
  }

  /** Total size of all profiles on disk. */
  get byteCount(): number {
    return this.#segments.reduce((sum, { byteCount }) => sum + byteCount, 0)
  }

  /** Changes the limits. They are applied when the next profile is written. */
  setLimits(limits: RetentionLimits): void {
    this.#options = { ...limits, directory: this.#options.directory }
  }

  list({ from = 0, to = Number.POSITIVE_INFINITY, kind, thread }: ProfileQuery = {}): readonly ProfileEntry[] {
    const matches: ProfileEntry[] = []
    for (const { entries } of this.#segments) {
      for (const { entry } of entries) {
        if (entry.unixMs < from || entry.unixMs >= to) continue
        if ((kind ?? entry.kind) === entry.kind && (thread ?? entry.thread) === entry.thread) matches.push(entry)
      }
    }
    return matches.sort((left, right) => right.unixMs - left.unixMs)
  }

  async read(target: Pick<ProfileEntry, 'kind' | 'thread' | 'unixMs' | 'durationMs'>): Promise<Uint8Array | undefined> {
    for (const segment of this.#segments) {
      const found = segment.entries.findLast(
        ({ entry: { kind, thread, unixMs, durationMs, state } }) =>
          kind === target.kind &&
          thread === target.thread &&
          unixMs === target.unixMs &&
          durationMs === target.durationMs &&
          state === 'finished',
      )
      if (found !== undefined) return segment.read(found)
    }
    return undefined
  }

  /**
   * Stores a profile, deleting the oldest ones if necessary. If the write fails, the entry is listed as failed, with
   * the reason, until the process exits.
   *
   * @param data empty for an entry that is not `finished`
   */
  put(entry: Omit<ProfileEntry, 'byteCount'>, data: Uint8Array, tier: SegmentInfo['tier'] = 'recent'): Promise<void> {
    const written = this.#writeQueue.then(() => this.#put({ ...entry, byteCount: data.length }, data, tier))
    // Unexpected errors go to the caller and must not block later writes.
    this.#writeQueue = written.catch(() => {})
    return written
  }

  /** Waits for pending writes. */
  async close(): Promise<void> {
    await this.#writeQueue
  }

  async #put(entry: ProfileEntry, data: Uint8Array, tier: SegmentInfo['tier']): Promise<void> {
    const { fileSystem: fs, clock } = this.#deps
    const location = segmentLocation(this.#options.directory, tier, entry.unixMs)
    const findSegment = () => this.#segments.find(({ path }) => path === location.path)

    let reason = this.#failure !== undefined && clock.now() < this.#failure.until ? this.#failure.reason : undefined
    try {
      reason ??= await this.reclaimSpace()
      if (reason === undefined) {
        await fs.createDirectory(location.path)
        if (findSegment() === undefined) this.#segments.push(new Segment(fs, location))
        await findSegment()!.add(entry, data)
        if (this.#failure !== undefined) this.#deps.onErrorChange(undefined)
        this.#failure = undefined
        return
      }
    } catch (error) {
      if (!(error instanceof StrataError)) throw error
      reason = error.message
    }

    if (reason !== this.#failure?.reason) this.#deps.onErrorChange(reason)
    if (this.#failure === undefined || clock.now() >= this.#failure.until) {
      this.#failure = { reason, until: clock.now() + backoffMs }
    }

    if (findSegment() === undefined) this.#segments.push(new Segment(fs, location))
    findSegment()!.addInMemory(entry.state === 'finished' ? { ...entry, state: 'failed', reason, byteCount: 0 } : entry)
  }

  /**
   * Deletes the segments that exceed the retention limits. Returns an error message if there is still too little disk
   * space. Must not overlap with a write.
   */
  async reclaimSpace(): Promise<string | undefined> {
    const { fileSystem: fs, clock } = this.#deps
    const { directory, minFreeBytes } = this.#options
    await this.#deps.beforeReclaim?.(this.#options)
    const { availableBytes } = await fs.diskSpace(directory)
    const expired = new Set(segmentsToDelete(this.#segments, this.#options, clock.unixMs(), availableBytes))
    this.#segments = this.#segments.filter((segment) => !expired.has(segment))
    for (const { path } of expired) await fs.removeDirectory(path)
    if (availableBytes >= minFreeBytes) return undefined
    const { availableBytes: remainingBytes } = await fs.diskSpace(directory)
    if (remainingBytes >= minFreeBytes) return undefined
    const toMiB = (bytes: number) => `${Math.floor(bytes / 2 ** 20)} MiB`
    return `not enough disk space for profiles: ${toMiB(remainingBytes)} available, ${toMiB(minFreeBytes)} must stay free`
  }
}
