import { createHash } from 'node:crypto'
import { restoreRecords, type TypedRecord, type UnfinishedRestore } from '@stratakv/cluster-records'
import type { ClusterRecords, KeyRange } from '@stratakv/core'
import { contains } from './key-ranges.ts'

/** The record of an unfinished restore, in the PD of its target. A custom PD without records keeps none. */
export class RestoreRecord {
  readonly #records: ClusterRecords | undefined
  readonly #record: TypedRecord<UnfinishedRestore>

  /** @param identity equal for two restores of the same keys of the same backup into the same place */
  constructor(records: ClusterRecords | undefined, identity: string) {
    this.#records = records
    this.#record = restoreRecords.of(createHash('sha256').update(identity).digest('hex').slice(0, 32))
  }

  /** @throws MalformedRecordError */
  async read(): Promise<UnfinishedRestore | undefined> {
    return this.#records && this.#record.read(this.#records)
  }

  /**
   * Records the restore, and removes the records of those that it supersedes because it writes wherever they did.
   * Repeating one of their commands then starts afresh, instead of returning to an old point in time.
   */
  async begin({ ts, isLatest, ranges }: UnfinishedRestore): Promise<void> {
    const records = this.#records
    if (records === undefined) return
    const bounds = boundsOf(ranges)
    await this.#record.write(records, { ts, isLatest, ranges: bounds })

    for (const { name, text } of await records.read(restoreRecords.prefix)) {
      // A malformed record stays, because that restore may have written anywhere.
      const other = restoreRecords.tryDecode(text)
      const isCovered = other?.ranges.every((inner) => bounds.some((outer) => contains(outer, inner)))
      if (isCovered && name !== this.#record.name)
        await restoreRecords.of(restoreRecords.idOf(name)).write(records, undefined)
    }
  }

  async finish(): Promise<void> {
    if (this.#records !== undefined) await this.#record.write(this.#records, undefined)
  }
}

/** Joins the ranges with the same first byte, so that the record stays small with any number of keyspaces. */
function boundsOf(ranges: readonly KeyRange[]): KeyRange[] {
  const byFirstByte = new Map<number | undefined, KeyRange>()
  for (const { start, end } of ranges.toSorted((left, right) => Buffer.compare(left.start, right.start)))
    byFirstByte.set(start[0], { start: byFirstByte.get(start[0])?.start ?? start, end })
  return [...byFirstByte.values()]
}
