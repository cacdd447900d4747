import { compareBytes } from '@stratakv/core'
import { assert, checksInvariants } from '@stratakv/core/internal'
import type { Mutation } from './cluster.ts'

/** Batches of mutations whose keys ascend strictly. */
export type SortedMutations = AsyncIterable<readonly Mutation[]>

/** Reads {@link SortedMutations} one at a time, with a promise per batch and not per mutation. */
export class MutationCursor implements AsyncDisposable {
  readonly #batches: AsyncIterator<readonly Mutation[]>
  #batch: readonly Mutation[] = []
  #index = 0
  #isDone = false
  #lastKey: Uint8Array | undefined

  constructor(batches: SortedMutations) {
    this.#batches = batches[Symbol.asyncIterator]()
  }

  /** `undefined` at the end, and while `needsFill` is true. */
  get current(): Mutation | undefined {
    return this.#batch[this.#index]
  }

  get needsFill(): boolean {
    return !this.#isDone && this.#index >= this.#batch.length
  }

  advance(): void {
    this.#index++
  }

  async fill(): Promise<void> {
    while (this.needsFill) {
      const { done, value } = await this.#batches.next()
      this.#isDone = done === true
      this.#batch = done ? [] : value
      this.#index = 0
      if (checksInvariants) this.#assertAscending()
    }
  }

  #assertAscending(): void {
    for (const { key } of this.#batch) {
      assert(this.#lastKey === undefined || compareBytes(this.#lastKey, key) < 0, 'keys to merge must ascend strictly')
      this.#lastKey = key
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#batches.return?.()
  }
}

/** Compares the keys of two mutations. A missing one sorts last. */
export function compareKeys(left: Mutation | undefined, right: Mutation | undefined): number {
  return left === undefined ? 1 : right === undefined ? -1 : compareBytes(left.key, right.key)
}

/** Merges at least one sequence. Of the mutations of one key, that of the last sequence remains. */
export function mergeMutations(sequences: readonly SortedMutations[]): SortedMutations {
  if (sequences.length === 1) return sequences[0]!
  const half = sequences.length >> 1
  return mergeTwo(mergeMutations(sequences.slice(0, half)), mergeMutations(sequences.slice(half)))
}

async function* mergeTwo(olderBatches: SortedMutations, newerBatches: SortedMutations): SortedMutations {
  await using older = new MutationCursor(olderBatches)
  await using newer = new MutationCursor(newerBatches)
  for (;;) {
    await older.fill()
    await newer.fill()
    const merged: Mutation[] = []
    while (!older.needsFill && !newer.needsFill && (older.current ?? newer.current) !== undefined) {
      const order = compareKeys(older.current, newer.current)
      merged.push(order < 0 ? older.current! : newer.current!)
      if (order <= 0) older.advance()
      if (order >= 0) newer.advance()
    }
    if (merged.length === 0) return
    yield merged
  }
}
