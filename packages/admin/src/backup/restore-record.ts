import { createHash } from 'node:crypto'
import type { ClusterRecords, KeyRange, Timestamp } from '@stratakv/core'
import { fromHex, restoresPrefix, toHex } from '@stratakv/core/internal'
import { contains } from './key-ranges.ts'

/** A restore that has begun to write, and has neither finished nor been superseded. */
export interface UnfinishedRestore {
  readonly ts: Timestamp
  /** True if it was asked for the latest timestamp, which in a followed backup is a later one by now. */
  readonly isLatest: boolean
  /** Where it writes: one range for each first byte of its keys. */
  readonly ranges: readonly KeyRange[]
}

/** The record of an unfinished restore, in the PD of its target. A custom PD without records keeps none. */
export class RestoreRecord {
  readonly #records: ClusterRecords | undefined
  readonly #name: string

  /** @param identity equal for two restores of the same keys of the same backup into the same place */
  constructor(records: ClusterRecords | undefined, identity: string) {
    this.#records = records
    this.#name = `${restoresPrefix}${createHash('sha256').update(identity).digest('hex').slice(0, 32)}`
  }

  async read(): Promise<UnfinishedRestore | undefined> {
    const [record] = (await this.#records?.read(this.#name)) ?? []
    return record && decode(record.text)
  }

  /**
   * Records the restore, and removes the records of those that it supersedes because it writes wherever they did.
   * Repeating one of their commands then starts afresh, instead of returning to an old point in time.
   */
  async begin({ ts, isLatest, ranges }: UnfinishedRestore): Promise<void> {
    const bounds = boundsOf(ranges)
    const hexBounds = bounds.map(({ start, end }) => `${toHex(start)}-${toHex(end)}`)
    await this.#write(this.#name, [ts, isLatest ? 'latest' : 'fixed', ...hexBounds].join(' '))
    for (const { name, text } of (await this.#records?.read(restoresPrefix)) ?? []) {
      const isCovered = decode(text)?.ranges.every((inner) => bounds.some((outer) => contains(outer, inner))) ?? true
      if (isCovered && name !== this.#name) await this.#write(name, undefined)
    }
  }

  finish(): Promise<void> {
    return this.#write(this.#name, undefined)
  }

  async #write(name: string, text: string | undefined): Promise<void> {
    while (this.#records !== undefined) {
      const [record] = await this.#records.read(name)
      if (record?.text === text || (await this.#records.replace(name, record?.revision ?? 0, text))) return
    }
  }
}

function decode(text: string): UnfinishedRestore | undefined {
  if (!/^\d{1,20} (latest|fixed)( ([\da-f]{2})*-([\da-f]{2})*)*$/i.test(text)) return undefined
  const [ts, kind, ...bounds] = text.split(' ')
  const ranges = bounds
    .map((each) => each.split('-').map(fromHex))
    .map(([start, end]) => ({ start: start!, end: end! }))
  return { ts: BigInt(ts!), isLatest: kind === 'latest', ranges }
}

/** Joins the ranges with the same first byte, so that the record stays small with any number of keyspaces. */
function boundsOf(ranges: readonly KeyRange[]): KeyRange[] {
  const byFirstByte = new Map<number | undefined, KeyRange>()
  for (const { start, end } of ranges.toSorted((left, right) => Buffer.compare(left.start, right.start)))
    byFirstByte.set(start[0], { start: byFirstByte.get(start[0])?.start ?? start, end })
  return [...byFirstByte.values()]
}
