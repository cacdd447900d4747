import type { TopN } from '@stratakv/proto/tipb'
import { required } from '../errors.ts'
import type { Compiler } from '../expression/compiler.ts'
import { type Comparator, comparatorOf, type Getter, retain, sizeOf, type Value } from '../expression/operand.ts'
import type { Output, Sink } from './sink.ts'

interface Entry {
  readonly keys: readonly (Value | null)[]
  /** Of rows with equal keys, the first ones are kept. */
  readonly sequence: number
  readonly row: Uint8Array
  readonly size: number
}

/**
 * Keeps the first `limit` rows in an order, in a heap with the last of them at its root. A key can have many megabytes,
 * so the heap yields between its comparisons.
 */
export class TopNSink implements Sink {
  readonly #output: Output
  readonly #writeRow: () => void
  readonly #limit: number
  readonly #order: readonly { readonly get: Getter; readonly compare: Comparator; readonly sign: number }[]
  readonly #heap: Entry[] = []
  #sequence = 0

  /** @param writeRow writes the result columns of the current row to the output */
  constructor({ orderBy, limit }: TopN, compiler: Compiler, output: Output, writeRow: () => void) {
    this.#output = output
    this.#writeRow = writeRow
    this.#limit = Number(limit)
    this.#order = orderBy.map(({ expr, desc }) => {
      const { get, type, field } = compiler.compile(required(expr, 'a sort key'))
      return { get, compare: comparatorOf(type, field.collate), sign: desc ? -1 : 1 }
    })
  }

  add(): Iterable<void> | undefined {
    const heap = this.#heap
    const keys = this.#order.map(({ get }) => get())
    const isFull = heap.length >= this.#limit
    if (isFull && (heap.length === 0 || this.#compareKeys(keys, heap[0]!.keys) >= 0)) return undefined
    this.#writeRow()
    const row = this.#output.writer.take()
    const size = keys.reduce<number>((sum, key) => sum + sizeOf(key), sizeOf(row))
    this.#output.charge(isFull ? size - heap[0]!.size : size)
    const entry = { keys: keys.map(retain), sequence: this.#sequence++, row, size }
    return isFull ? this.#siftDown(entry, heap.length) : this.#siftUp(entry)
  }

  *finish(): Iterable<void> {
    const heap = this.#heap
    for (let length = heap.length - 1; length > 0; length--) {
      const entry = heap[length]!
      heap[length] = heap[0]!
      yield* this.#siftDown(entry, length)
    }
    for (const { row } of heap) {
      this.#output.writer.raw(row)
      this.#output.endRow()
      yield
    }
  }

  #compareKeys(left: Entry['keys'], right: Entry['keys']): number {
    for (let index = 0; index < left.length; index++) {
      const { compare, sign } = this.#order[index]!
      const [a = null, b = null] = [left[index], right[index]]
      const order = a === null || b === null ? Number(a !== null) - Number(b !== null) : compare(a, b)
      if (order !== 0) return sign * order
    }
    return 0
  }

  #isAfter(left: Entry, right: Entry): boolean {
    return (this.#compareKeys(left.keys, right.keys) || left.sequence - right.sequence) > 0
  }

  *#siftUp(entry: Entry): Iterable<void> {
    const heap = this.#heap
    let at = heap.length
    for (let parent = (at - 1) >> 1; at > 0; at = parent, parent = (at - 1) >> 1) {
      yield
      if (!this.#isAfter(entry, heap[parent]!)) break
      heap[at] = heap[parent]!
    }
    heap[at] = entry
  }

  /** Replaces the root of the heap in the first `length` entries. */
  *#siftDown(entry: Entry, length: number): Iterable<void> {
    const heap = this.#heap
    let at = 0
    for (let child = 1; child < length; at = child, child = 2 * at + 1) {
      yield
      if (child + 1 < length && this.#isAfter(heap[child + 1]!, heap[child]!)) child++
      yield
      if (!this.#isAfter(heap[child]!, entry)) break
      heap[at] = heap[child]!
    }
    heap[at] = entry
  }
}
