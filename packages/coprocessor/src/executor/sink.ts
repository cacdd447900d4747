import type { RangeScan } from '@stratakv/core'
import { KiB } from '@stratakv/core'
import type { Chunk } from '@stratakv/proto/tipb'
import { DatumWriter } from '../codec/datum-writer.ts'
import type { Evaluation } from '../expression/evaluation.ts'

/** The last executor of a request. It receives the rows that pass the filters, and writes the result. */
export interface Sink {
  /** Consumes the current row. If that can take long, it returns the remaining steps, between which the caller can pause. */
  add(): Iterable<void> | undefined
  /** Writes the rows that it has held back. It yields between rows, so that the caller can pause. */
  finish(): Iterable<void>
}

const chunkBytes = KiB(128)

/** The rows of a response, as concatenated datums. */
export class Output {
  readonly writer = new DatumWriter(1024)
  rowCount = 0
  /** Converts the datums to another format. Set it before the first row. */
  encode: ((datums: Uint8Array) => Uint8Array) | undefined
  readonly #memory: Pick<RangeScan, 'charge'>
  readonly #meter: Pick<Evaluation, 'work'>
  readonly #chunks: Chunk[] = []

  constructor(memory: Pick<RangeScan, 'charge'>, meter: Pick<Evaluation, 'work'>) {
    this.#meter = meter
    this.#memory = memory
  }

  /** Counts memory that an executor holds against the store's quota. */
  charge(bytes: number): void {
    this.#memory.charge(bytes)
  }

  /** Call after each column of a row, because a row can repeat a large column many times. */
  checkRowSize(): void {
    const { length } = this.writer
    if (length < 2 * chunkBytes) return
    this.charge(length)
    this.charge(-length)
  }

  endRow(): void {
    this.rowCount++
    if (this.writer.length < chunkBytes) return
    const datums = this.writer.take()
    const rowsData = this.encode?.(datums) ?? datums
    this.charge(rowsData.length)
    this.#meter.work += rowsData.length >> 3
    this.#chunks.push({ rowsData })
  }

  chunks(): Chunk[] {
    const datums = this.writer.view()
    return datums.length === 0 ? this.#chunks : [...this.#chunks, { rowsData: this.encode?.(datums) ?? datums }]
  }
}
