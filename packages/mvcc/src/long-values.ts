import { chain, type EngineReader, isPromise, type MaybePromise } from '@stratakv/core'
import { compareRanges } from './byte-buffer.ts'
import { tsOf, versionsEnd } from './key.ts'
import { RecordStream } from './record-stream.ts'
import { rowKind, type ScanWindow } from './scan-window.ts'
import { loadValue } from './value.ts'
import { stepsBeforeSeek } from './version-cursor.ts'

/** Fewer long values in a window are looked up one by one, which the record cache can serve. */
const minStreamCount = 8

/**
 * Loads the long values of one window, in row order. The default column family has them in the same order, so many of them
 * are read as a merge join. Where it has many other entries between them, such as old versions, each is looked up.
 */
export class LongValues {
  readonly #source: EngineReader
  readonly #window: ScanWindow
  readonly #direction: 1 | -1
  #stream: RecordStream | undefined
  #stepCount = 0

  constructor(source: EngineReader, window: ScanWindow, isAscending: boolean, fillCache: boolean) {
    this.#source = source
    this.#window = window
    this.#direction = isAscending ? 1 : -1
    const kinds = window.kinds.subarray(0, window.count)
    const expectedCount = kinds.reduce((count, kind) => count + Number(kind === rowKind.longValue), 0)
    if (expectedCount < minStreamCount) return
    const first = window.encodedKey(kinds.indexOf(rowKind.longValue))
    const last = window.encodedKey(kinds.lastIndexOf(rowKind.longValue))
    const cursor = source.iterate('default', {
      lowerBound: isAscending ? first : last,
      upperBound: versionsEnd(isAscending ? last : first),
      expectedCount,
      fillCache,
      reusesBuffer: true,
    })
    this.#stream = new RecordStream(cursor, !isAscending, window.valueRecord)
  }

  /** Appends the value of a row to the window's `data`. @throws DefaultNotFoundError */
  append(row: number): MaybePromise<void> {
    const { valueKey, keys, keyBounds, data, offsets } = this.#window
    valueKey.setRange(keys, keyBounds[row]!, keyBounds[row + 1]!)
    valueKey.appendRange(data, offsets[4 * row + 2]!, offsets[4 * row + 3]!)
    this.#stepCount = 0
    return this.#appendNext(row, true)
  }

  close(): void {
    this.#stream?.close()
    this.#stream = undefined
  }

  /** @param moved the result of the last refill */
  #appendNext(row: number, moved: MaybePromise<boolean>): MaybePromise<void> {
    const { valueKey, data } = this.#window
    const stream = this.#stream
    for (let hasMore = moved; hasMore !== false && stream !== undefined; hasMore = stream.refill()) {
      if (isPromise(hasMore)) return hasMore.then((isValid) => this.#appendNext(row, isValid))
      const order = this.#advance(stream)
      if (order === 0)
        return data.appendRange(stream, stream.offsets[2 * stream.index + 1]!, stream.offsets[2 * stream.index++ + 2]!)
      if (order > 0 || this.#stepCount > stepsBeforeSeek) break
    }
    this.close()
    const put = { startTs: tsOf(valueKey.copy()), shortValue: undefined }
    return chain(loadValue(this.#source, this.#window.encodedKey(row), put), (value) => data.append(value))
  }

  /** Steps through the batch. Returns 0 at `valueKey`, a positive number beyond it, and -1 at the end of the batch. */
  #advance(stream: RecordStream): number {
    const { valueKey } = this.#window
    const { bytes, offsets, keyPrefixBytes } = stream
    for (; stream.index < stream.end; stream.index++, this.#stepCount++) {
      const start = offsets[2 * stream.index]! + keyPrefixBytes
      const end = offsets[2 * stream.index + 1]!
      if (valueKey.equalsRange(stream, start, end)) return 0
      if (this.#direction * compareRanges(bytes, start, end, valueKey.bytes, 0, valueKey.length) > 0) return 1
    }
    return -1
  }
}
