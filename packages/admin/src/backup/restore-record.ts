import { createHash } from 'node:crypto'
import type { ClusterRecords, Timestamp } from '@stratakv/core'

/** A restore that has begun to write, and has not finished. */
export interface UnfinishedRestore {
  readonly ts: Timestamp
  /** True if it was asked for the latest timestamp, which in a followed backup is a later one by now. */
  readonly isLatest: boolean
}

/** The record of an unfinished restore, in the PD of its target. A custom PD without records keeps none. */
export class RestoreRecord {
  readonly #records: ClusterRecords | undefined
  readonly #name: string

  /** @param identity equal for two restores of the same keys of the same backup into the same place */
  constructor(records: ClusterRecords | undefined, identity: string) {
    this.#records = records
    this.#name = `/stratakv/restores/${createHash('sha256').update(identity).digest('hex').slice(0, 32)}`
  }

  async read(): Promise<UnfinishedRestore | undefined> {
    const [record] = (await this.#records?.read(this.#name)) ?? []
    const [, ts, latest] = /^(\d{1,20})( latest)?$/.exec(record?.text ?? '') ?? []
    return ts === undefined ? undefined : { ts: BigInt(ts), isLatest: latest !== undefined }
  }

  /** Removes the record if `restore` is `undefined`. */
  async write(restore: UnfinishedRestore | undefined): Promise<void> {
    const text = restore && `${restore.ts}${restore.isLatest ? ' latest' : ''}`
    while (this.#records !== undefined) {
      const [record] = await this.#records.read(this.#name)
      if (record?.text === text || (await this.#records.replace(this.#name, record?.revision ?? 0, text))) return
    }
  }
}
