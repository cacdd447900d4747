import { type Timestamp, toHex } from '@stratakv/core'
import type { BackupStorage } from './backup-storage.ts'
import { readChecksummedJson, writeChecksummedJson } from './checksummed-json.ts'
import type { Cluster } from './cluster.ts'
import { FieldReader, type Manifest } from './manifest.ts'

/** How far a restore has come. */
export interface RestoreCheckpoint {
  /** All pairs of the full backup up to and including this key have been written. */
  readonly written: Uint8Array
  /** Set once the full backup is restored: all changes up to `done` are written, and none after `to`. */
  readonly replay?: { readonly done: Timestamp; readonly to: Timestamp }
}

/** A file that records the progress of restoring one backup into one cluster or keyspace. */
export class RestoreJournal {
  readonly #fs: BackupStorage
  readonly #directory: string
  readonly #name: string
  readonly #path: string
  readonly #backupId: string

  constructor(fs: BackupStorage, directory: string, manifest: Manifest, { clusterId, keyspace }: Cluster) {
    this.#fs = fs
    this.#directory = directory
    const target = keyspace === undefined ? `${clusterId}` : `${clusterId}-${keyspace}`
    this.#name = `restore-${target}-${manifest.id.slice(0, 8)}.json`
    this.#path = `${directory}/${this.#name}`
    this.#backupId = manifest.id
  }

  /** Returns `undefined` if no restore was started. @throws BackupCorruptedError */
  async read(): Promise<RestoreCheckpoint | undefined> {
    const fields = await readChecksummedJson(this.#fs, this.#path)
    if (fields === undefined) return undefined
    const reader = new FieldReader(this.#path, fields)
    if (reader.string('backup') !== this.#backupId) throw reader.invalidField('backup')
    const written = reader.hex('written')
    if (fields.replayed === undefined) return { written }
    return { written, replay: { done: reader.bigint('replayed'), to: reader.bigint('to') } }
  }

  /** The checkpoint is durable when the promise resolves. */
  write({ written, replay }: RestoreCheckpoint): Promise<void> {
    return writeChecksummedJson(this.#fs, this.#directory, this.#name, {
      backup: this.#backupId,
      written: toHex(written),
      replayed: replay?.done.toString(),
      to: replay?.to.toString(),
    })
  }

  async remove(): Promise<void> {
    await this.#fs.remove(this.#path)
    await this.#fs.syncDirectory(this.#directory)
  }
}
