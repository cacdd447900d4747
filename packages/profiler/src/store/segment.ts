import { crc32 } from 'node:zlib'
import { type File, FileNotFoundError, type FileSystem } from '@stratakv/core'
import type { ProfileEntry } from '../profile.ts'
import type { SegmentInfo } from './retention.ts'

/** An entry and the location of its data. Stored as one JSON line in the index. */
export interface IndexedEntry {
  readonly entry: ProfileEntry
  /** Offset of the first byte in the `data` file. */
  readonly offset: number
  /** CRC-32 of the data, as in gzip. */
  readonly crc32: number
}

const indexFileName = 'index'
const dataFileName = 'data'

const hourMs = 3_600_000
const dayMs = 24 * hourMs

/**
 * A directory with the profiles of one hour or day. `data` holds their concatenated bytes, and `index` holds one JSON
 * line per profile. See this package's FORMAT.md.
 *
 * The files are never fsynced, because losing a profile is harmless. After a crash the last profiles may be missing or
 * corrupted: entries without data are skipped, and corruption is detected by checksum.
 */
export class Segment implements SegmentInfo {
  readonly tier: SegmentInfo['tier']
  readonly path: string
  readonly endMs: number
  readonly #fs: FileSystem
  #entries: IndexedEntry[]
  #byteCount: number

  constructor(fs: FileSystem, location: SegmentLocation, entries: IndexedEntry[] = [], byteCount = 0) {
    this.#fs = fs
    this.tier = location.tier
    this.path = location.path
    this.endMs = location.endMs
    this.#entries = entries
    this.#byteCount = byteCount
  }

  /** Reads the index of an existing directory. */
  static async open(fs: FileSystem, location: SegmentLocation): Promise<Segment> {
    const lines = new TextDecoder().decode(await readFile(fs, `${location.path}/${indexFileName}`)).split('\n')
    const dataBytes = (await fs.stat(`${location.path}/${dataFileName}`))?.sizeBytes ?? 0
    const indexBytes = (await fs.stat(`${location.path}/${indexFileName}`))?.sizeBytes ?? 0
    const entries = filterEntriesWithData(
      lines.map(parseLine).filter((entry) => entry !== undefined),
      dataBytes,
    )
    return new Segment(fs, location, entries, dataBytes + indexBytes)
  }

  /** In write order. */
  get entries(): readonly IndexedEntry[] {
    return this.#entries
  }

  get byteCount(): number {
    return this.#byteCount
  }

  /**
   * Appends a profile. Calls must not overlap, and the directory must exist.
   * @throws NoSpaceError, FileIoError; in both cases the entry is not added
   */
  async add(entry: ProfileEntry, data: Uint8Array): Promise<void> {
    let offset = 0
    if (data.length > 0) {
      offset = await this.#append(dataFileName, data)
      this.#byteCount += data.length
    }
    const indexed: IndexedEntry = { entry, offset, crc32: crc32(data) }
    const line = new TextEncoder().encode(`\n${JSON.stringify(indexed)}`)
    await this.#append(indexFileName, line)
    this.#byteCount += line.length
    this.#entries.push(indexed)
  }

  /** Adds an entry that could not be written, so that it is listed until the process exits. */
  addInMemory(entry: ProfileEntry): void {
    this.#entries.push({ entry, offset: 0, crc32: 0 })
  }

  /** Returns `undefined` if the data is missing or corrupted. @throws FileIoError */
  async read({ entry: { byteCount }, offset, crc32: expected }: IndexedEntry): Promise<Uint8Array | undefined> {
    const data = new Uint8Array(byteCount)
    try {
      await using file = asDisposable(await this.#fs.open(`${this.path}/${dataFileName}`, 'read'))
      await file.readAt(data, offset)
    } catch (error) {
      if (error instanceof FileNotFoundError) return undefined
      throw error
    }
    return crc32(data) === expected ? data : undefined
  }

  async #append(name: string, bytes: Uint8Array): Promise<number> {
    await using file = asDisposable(await this.#fs.open(`${this.path}/${name}`, 'create'))
    return await file.append([bytes])
  }
}

/** The directory and period of a segment. */
export interface SegmentLocation {
  readonly tier: SegmentInfo['tier']
  readonly path: string
  readonly beginMs: number
  readonly endMs: number
}

/** Returns the segment for a profile that started at `unixMs`: one per hour, or one per UTC day for merged profiles. */
export function segmentLocation(directory: string, tier: SegmentInfo['tier'], unixMs: number): SegmentLocation {
  const lengthMs = tier === 'recent' ? hourMs : dayMs
  const beginMs = Math.floor(unixMs / lengthMs) * lengthMs
  const name = new Date(beginMs).toISOString().slice(0, tier === 'recent' ? 13 : 10)
  return { tier, path: `${directory}/${tier}/${name}`, beginMs, endMs: beginMs + lengthMs }
}

/** Parses a directory name created by {@link segmentLocation}. Returns `undefined` for other names. */
export function parseSegmentName(
  directory: string,
  tier: SegmentInfo['tier'],
  name: string,
): SegmentLocation | undefined {
  const beginMs = Date.parse(tier === 'recent' ? `${name}:00Z` : name)
  if (Number.isNaN(beginMs)) return undefined
  const location = segmentLocation(directory, tier, beginMs)
  return location.path === `${directory}/${tier}/${name}` ? location : undefined
}

/**
 * Keeps the entries whose data exists. A crash can truncate the data file, and later appends then reuse those offsets.
 * An entry is therefore dropped if it extends past the end of the file or into the data of a later entry.
 */
function filterEntriesWithData(entries: readonly IndexedEntry[], dataBytes: number): IndexedEntry[] {
  let end = dataBytes
  return entries
    .toReversed()
    .filter(({ entry: { byteCount }, offset }) => {
      if (byteCount === 0) return true
      if (offset + byteCount > end) return false
      end = offset
      return true
    })
    .reverse()
}

/**
 * Parses an index line. Returns `undefined` for an empty or torn line. Lines are written with a leading line break, so
 * that a torn write cannot corrupt the next line.
 */
function parseLine(line: string): IndexedEntry | undefined {
  if (line === '') return undefined
  try {
    const indexed = JSON.parse(line) as Partial<IndexedEntry>
    return typeof indexed.entry?.unixMs === 'number' ? (indexed as IndexedEntry) : undefined
  } catch {
    return undefined
  }
}

async function readFile(fs: FileSystem, path: string): Promise<Uint8Array> {
  if ((await fs.stat(path)) === undefined) return new Uint8Array()
  await using file = asDisposable(await fs.open(path, 'read'))
  const bytes = new Uint8Array(await file.sizeBytes())
  await file.readAt(bytes, 0)
  return bytes
}

function asDisposable(file: File): File & AsyncDisposable {
  return Object.assign(file, { [Symbol.asyncDispose]: () => file.close() })
}
