import { compareBytes, type KeyRange, keyInRange } from '@stratakv/core'

/** What a write changes: some keys, or a range, whose end is unbounded if it is empty. */
export type WriteTarget = readonly Uint8Array[] | KeyRange

/** A write's place in a {@link WriteOrder}. */
export class WriteTurn {
  readonly target: WriteTarget
  /** The hash of each key. Empty for a range. */
  readonly hashes: readonly number[]
  /** Neighbours in the list of all turns, which is in call order. */
  previous: WriteTurn | undefined
  next: WriteTurn | undefined
  /** Number of earlier turns that this one waits for. */
  blockerCount = 0
  /** The later turns that wait for this one. */
  blocked: WriteTurn[] | undefined
  onUnblocked: (() => void) | undefined
  hasEnded = false

  constructor(target: WriteTarget) {
    this.target = target
    this.hashes = isRange(target) ? [] : target.length === 1 ? [hash(target[0]!)] : target.map(hash)
  }

  /**
   * Resolves when the write may start, or when `signal` is aborted: the caller must check which. `undefined` if there is
   * nothing to wait for.
   */
  wait(signal: AbortSignal | undefined): Promise<void> | undefined {
    if (this.blockerCount === 0 || signal?.aborted) return undefined
    return new Promise((resolve) => {
      const done = () => {
        signal?.removeEventListener('abort', done)
        resolve()
      }
      this.onUnblocked = done
      signal?.addEventListener('abort', done)
    })
  }
}

/**
 * Makes a write wait for the earlier writes to the same keys, including their retries. Other writes stay concurrent.
 *
 * Like TiKV's latches, it compares hashes of keys, which are much cheaper than strings. A collision only adds a wait.
 */
export class WriteOrder {
  /** The last turn for each hash. */
  readonly #tails = new Map<number, WriteTurn>()
  readonly #rangeTurns = new Set<WriteTurn>()
  #last: WriteTurn | undefined

  /** Queues a write. The keys must stay unchanged until `leave`, which must be called exactly once. */
  enter(target: WriteTarget): WriteTurn {
    const turn = new WriteTurn(target)
    this.#findBlockers(turn)
    for (const key of turn.hashes) this.#tails.set(key, turn)
    if (isRange(target)) this.#rangeTurns.add(turn)
    turn.previous = this.#last
    if (this.#last !== undefined) this.#last.next = turn
    this.#last = turn
    return turn
  }

  /** Like {@link WriteTurn.wait}, for the writes to `target` that are queued now. Later writes do not wait in return. */
  waitFor(target: WriteTarget, signal: AbortSignal | undefined): Promise<void> | undefined {
    if (this.#last === undefined) return undefined
    const turn = new WriteTurn(target)
    this.#findBlockers(turn)
    return turn.wait(signal)
  }

  /** Ends a write. If it was aborted while it waited, it keeps its place, so that later writes do not overtake others. */
  leave(turn: WriteTurn): void {
    turn.hasEnded = true
    if (turn.blockerCount > 0) return
    this.#remove(turn)
    if (turn.blocked === undefined) return
    const removed = [turn]
    for (const { blocked = [] } of removed) {
      for (const later of blocked) {
        if (--later.blockerCount > 0) continue
        later.onUnblocked?.()
        if (!later.hasEnded) continue
        this.#remove(later)
        removed.push(later)
      }
    }
  }

  #findBlockers(turn: WriteTurn): void {
    const { target } = turn
    if (isRange(target)) {
      for (let earlier = this.#last; earlier !== undefined; earlier = earlier.previous)
        if (overlaps(earlier.target, target)) block(turn, earlier)
      return
    }
    for (const key of turn.hashes) {
      const earlier = this.#tails.get(key)
      if (earlier !== undefined) block(turn, earlier)
    }
    if (this.#rangeTurns.size === 0) return
    for (const earlier of this.#rangeTurns) if (overlaps(target, earlier.target as KeyRange)) block(turn, earlier)
  }

  #remove(turn: WriteTurn): void {
    const { previous, next } = turn
    for (const key of turn.hashes) if (this.#tails.get(key) === turn) this.#tails.delete(key)
    if (isRange(turn.target)) this.#rangeTurns.delete(turn)
    if (previous !== undefined) previous.next = next
    if (next !== undefined) next.previous = previous
    else this.#last = previous
  }
}

function block(turn: WriteTurn, earlier: WriteTurn): void {
  earlier.blocked ??= []
  if (earlier.blocked.at(-1) === turn) return
  earlier.blocked.push(turn)
  turn.blockerCount++
}

function isRange(target: WriteTarget): target is KeyRange {
  return !Array.isArray(target)
}

function overlaps(target: WriteTarget, { start, end }: KeyRange): boolean {
  if (!isRange(target)) return target.some((key) => keyInRange(key, start, end))
  return compareBytes(target.start, start) < 0
    ? keyInRange(start, target.start, target.end)
    : keyInRange(target.start, start, end)
}

/** FNV-1a, cut to 30 bits so that V8 stores it without allocating. */
function hash(key: Uint8Array): number {
  let state = 0x811c9dc5
  for (let index = 0; index < key.length; index++) state = Math.imul(state ^ key[index]!, 0x01000193)
  return state & 0x3fffffff
}
