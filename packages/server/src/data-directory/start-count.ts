import { startCountRecords, type TypedRecord } from '@stratakv/cluster-records'
import { type ClusterRecords, type FileSystem, NoSpaceError } from '@stratakv/core'
import { DataDirectoryError } from './data-directory-error.ts'
import { replaceFile } from './marker.ts'

const fileName = 'STARTS'

const owners = {
  store: {
    subject: 'this store',
    replacement: 'see "Replace a machine" in docs/guides/three-machines.md',
  },
  member: {
    subject: 'this PD member',
    replacement: 'start it with an empty pd/ directory',
  },
} as const

/**
 * Detects an old copy of a directory before it takes part in Raft. There it could vote twice, and would acknowledge entries
 * that the right directory lacks, after which neither could be used.
 *
 * Each run increments a count in the directory, and then in PD: see `RunCounter`. So the right directory never has a lower
 * count than PD, whenever it crashes. A copy that was taken since the last increment is not detected.
 */
export class StartCount {
  readonly #fs: FileSystem
  readonly #directory: string
  readonly #owner: keyof typeof owners
  readonly record: TypedRecord<number>

  /** @param id the ID of the store or PD member */
  constructor(fs: FileSystem, directory: string, owner: keyof typeof owners, id: number | bigint) {
    this.#fs = fs
    this.#directory = directory
    this.#owner = owner
    this.record = startCountRecords.of(`${owner}-${id}`)
  }

  /** Changes nothing. @throws SERVER_DATA_DIRECTORY_OUTDATED, MalformedRecordError, or an error of PD */
  async check(records: ClusterRecords): Promise<void> {
    const stored = await this.record.readRaw(records)
    await this.checkAgainst(stored === undefined ? [] : [stored.text])
  }

  /**
   * @param texts values that the record in PD has had; each is a lower bound
   * @throws SERVER_DATA_DIRECTORY_OUTDATED, MalformedRecordError
   */
  async checkAgainst(texts: readonly string[]): Promise<void> {
    const local = await this.#readFile()
    if (local === undefined || texts.every((text) => local >= this.record.decode(text))) return

    const { subject, replacement } = owners[this.#owner]
    throw new DataDirectoryError(
      'SERVER_DATA_DIRECTORY_OUTDATED',
      `${subject} was started from an old copy of its data directory: it has run since ${this.#directory} was copied. ` +
        `Start it with the directory that it used last. If that is lost, ${replacement}. ` +
        `To use this copy although it may undo committed writes, delete ${this.#directory}/${fileName}`,
    )
  }

  /** Outdates all other copies of the directory. */
  async increment(records: ClusterRecords): Promise<void> {
    let record = await this.#readRecord(records)
    const count = Math.max(record.count, (await this.#readFile()) ?? 0) + 1
    try {
      await replaceFile(this.#fs, this.#directory, fileName, `${count}\n`)
    } catch (error) {
      // A node must start on a full disk, or nobody could free space.
      if (error instanceof NoSpaceError) return
      throw error
    }

    while (record.count < count && !(await this.record.replace(records, record.revision, count)))
      record = await this.#readRecord(records)
  }

  async #readFile(): Promise<number | undefined> {
    const path = `${this.#directory}/${fileName}`
    if ((await this.#fs.stat(path)) === undefined) return undefined
    const file = await this.#fs.open(path, 'read')
    try {
      const bytes = new Uint8Array(32)
      return parseCount(path, new TextDecoder().decode(bytes.subarray(0, await file.readAt(bytes, 0))))
    } finally {
      await file.close()
    }
  }

  async #readRecord(records: ClusterRecords): Promise<{ readonly count: number; readonly revision: number }> {
    const stored = await this.record.readRaw(records)
    // The directory has passed its check, so it may overwrite a malformed record.
    return { count: (stored && this.record.tryDecode(stored.text)) ?? 0, revision: stored?.revision ?? 0 }
  }
}

function parseCount(source: string, text: string): number {
  if (/^\d{1,15}\n?$/.test(text)) return Number(text)
  throw new DataDirectoryError('SERVER_MARKER_CORRUPTION', `${source} is not a number: delete it`)
}
