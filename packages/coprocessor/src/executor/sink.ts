import { KiB, MiB } from '@stratakv/core'
import type { Chunk } from '@stratakv/proto/tipb'
import { DatumWriter } from '../codec/datum-writer.ts'
import { CoprocessorError } from '../errors.ts'
import type { ScanLoop } from './scan-loop.ts'

/** The last executor of a request. It receives the rows that pass the filters, and writes the result. */
export interface Sink {
  /** Consumes the current row. If that can take long, it returns the remaining steps, between which the caller can pause. */
  add(): Iterable<void> | undefined
  /** Writes the rows that it has held back. It yields between rows, so that the caller can pause. */
  finish(): Iterable<void>
}

const chunkBytes = KiB(128)
/** The event loop copies a response in one piece, so expressions must not make a huge one out of little data. */
const maxInflatedBytes = MiB(256)

/** The rows of a response, as concatenated datums. */
export class Output {
  readonly writer = new DatumWriter(1024)
  rowCount = 0
  /** Converts the datums to another format. Set it before the first row. */
  encode: ((datums: Uint8Array) => Uint8Array) | undefined
  readonly #loop: ScanLoop
  readonly #chunks: Chunk[] = []
  #totalBytes = 0

  constructor(loop: ScanLoop) {
    this.#loop = loop
  }

  /** Counts memory that an executor holds against the store's quota. */
  charge(bytes: number): void {
    this.#loop.scan.charge(bytes)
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
    if (this.writer.length >= chunkBytes) this.#endChunk()
  }

  #endChunk(): void {
    const datums = this.writer.take()
    const rowsData = this.encode?.(datums) ?? datums
    this.charge(rowsData.length)
    this.#chunks.push({ rowsData })

    this.#totalBytes += rowsData.length
    if (this.#totalBytes <= Math.max(maxInflatedBytes, 2 * this.#loop.pairBytes)) return
    const message = `the result for one region exceeds both ${maxInflatedBytes} bytes and twice the data that was read. Select or group by smaller values`
    throw new CoprocessorError('COPROCESSOR_LIMIT_EXCEEDED', message)
  }

  chunks(): Chunk[] {
    const datums = this.writer.view()
    return datums.length === 0 ? this.#chunks : [...this.#chunks, { rowsData: this.encode?.(datums) ?? datums }]
  }
}
