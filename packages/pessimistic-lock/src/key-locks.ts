import { type Clock, ClosedError, InvalidArgumentError, systemClock } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { LockDeadlockError, LockNotAwaitedError, LockWaitTimeoutError } from './errors.ts'
import { OldestFirstQueue } from './oldest-first-queue.ts'

// A transaction waits for one key at a time, and a key has one holder, so a deadlock is found by following one chain.
// Waiters point to the key rather than to its holder, so a handover updates none of them. It cannot close a cycle either,
// because the new holder waits for nothing.
//
// The oldest transaction gets each lock first and is never a victim. So it finishes, however soon the victims retry.

/** The settings of {@link KeyLocks}. */
export interface KeyLocksOptions {
  /**
   * The longest wait for one key, a finite number. With 0, `lock` fails at once if the key is locked. Deadlock detection
   * does not depend on it. Default: 10,000.
   */
  readonly waitTimeoutMs?: number
  /** Default: the system clock. */
  readonly clock?: Clock
}

/** The owner of the locks that one call of {@link KeyLocks.transaction} takes. */
export interface LockTransaction {
  /**
   * Runs `section` once this transaction holds all of `keys`, and resolves to its result. A section must return or await the
   * work that it starts. The locks are kept until the transaction ends, and sections may nest.
   *
   * The keys are locked in sorted order, so transactions that make only one call never deadlock.
   *
   * @throws {@link LockDeadlockError} when the transaction is the victim of a deadlock
   * @throws {@link LockWaitTimeoutError} when a key stays locked for `waitTimeoutMs`
   * @throws ClosedError when the transaction has ended
   * @throws InvalidArgumentError when there is no key, or one is not a string
   */
  lock<T>(keys: string | readonly string[], section: () => T | PromiseLike<T>): Promise<T>
}

interface Lock {
  readonly key: string
  holder: Owner
  readonly waiters: OldestFirstQueue<Owner>
}

interface Owner {
  /** A logical time, which orders transactions by age. */
  readonly startTs: bigint
  readonly held: Lock[]
  wait: { readonly lock: Lock; end(error?: Error): void } | undefined
  /** Why the transaction can take no more locks. */
  failure: Error | undefined
}

const optionsCheck = is.options<KeyLocksOptions>({
  waitTimeoutMs: is.number(0, Number.MAX_SAFE_INTEGER),
  clock: is.clock,
})
const keysCheck = is.arrayOf(is.string)

/**
 * Exclusive locks on string keys, with deadlock detection, such as row locks for an application's own database. A released
 * lock goes directly to the oldest transaction that waits for it.
 *
 * The locks exist only in this object, so all code that uses the data must share it. It needs no closing.
 *
 * @example
 * ```ts
 * import { KeyLocks } from '@stratakv/pessimistic-lock'
 *
 * const locks = new KeyLocks()
 * let seats = 10
 * const book = () =>
 *   locks.transaction((txn) =>
 *     txn.lock('flight/12', async () => {
 *       const free = await Promise.resolve(seats)
 *       seats = free - 1
 *     }),
 *   )
 * await Promise.all([book(), book()])
 * console.log(seats) // 8
 * ```
 */
export class KeyLocks {
  readonly #clock: Clock
  readonly #waitTimeoutMs: number
  readonly #locks = new Map<string, Lock>()
  #lastStartTs = 0n

  /** @throws InvalidArgumentError when an option is unknown or invalid */
  constructor(options: KeyLocksOptions = {}) {
    checkArgument('options', options, optionsCheck)
    this.#clock = options.clock ?? systemClock()
    this.#waitTimeoutMs = options.waitTimeoutMs ?? 10_000
  }

  /**
   * Runs `work` once, and releases its locks when it has returned or thrown. It undoes nothing, so take all locks before
   * the first change, or roll back inside `work`. A nested call is a separate transaction: pass `txn` down instead.
   *
   * @returns the result of `work`
   * @throws {@link LockDeadlockError} when the transaction was the victim of a deadlock, even if `work` caught the error
   * @throws {@link LockNotAwaitedError} when `work` returned before a call of `lock` had settled. Sections that had
   * started have then finished, and the others never run.
   */
  async transaction<T>(work: (txn: LockTransaction) => T | PromiseLike<T>, ...unexpected: never[]): Promise<T> {
    rejectOptions(unexpected)
    checkArgument('work', work, is.function)
    const owner: Owner = { startTs: ++this.#lastStartTs, held: [], wait: undefined, failure: undefined }
    const sections = new Set<Promise<unknown>>()
    let pendingCount = 0
    let previous: Promise<unknown> = Promise.resolve()

    const lock: LockTransaction['lock'] = async (keys, section, ...rest: never[]) => {
      rejectOptions(rest)
      const list = typeof keys === 'string' ? [keys] : keys
      checkArgument('keys', list, keysCheck)
      checkArgument('section', section, is.function)
      if (list.length === 0) throw new InvalidArgumentError('keys', 'must have at least one key')

      pendingCount++
      try {
        const sorted = list.toSorted()
        const locked = previous.then(() => this.#lockAll(owner, sorted))
        previous = locked.catch(() => {})
        await locked
        if (owner.failure !== undefined) throw owner.failure
        const running = Promise.resolve(section())
        sections.add(running)
        return await running
      } finally {
        pendingCount--
      }
    }

    try {
      const result = await work({ lock })
      if (owner.failure !== undefined) throw owner.failure
      if (pendingCount > 0) throw new LockNotAwaitedError()
      return result
    } finally {
      owner.failure = new ClosedError('lock transaction')
      owner.wait?.end(owner.failure)
      if (pendingCount > 0) await Promise.allSettled(sections)
      for (const held of owner.held) this.#handOver(held)
    }
  }

  async #lockAll(owner: Owner, keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      // The transaction may have ended during an earlier wait, and would never release this key.
      if (owner.failure !== undefined) throw owner.failure
      const lock = this.#locks.get(key)
      if (lock === undefined) {
        const created = { key, holder: owner, waiters: new OldestFirstQueue<Owner>() }
        this.#locks.set(key, created)
        owner.held.push(created)
      } else if (lock.holder !== owner) await this.#waitFor(owner, lock)
    }
  }

  #waitFor(owner: Owner, lock: Lock): Promise<void> {
    const timeoutError = () => new LockWaitTimeoutError(lock.key, this.#waitTimeoutMs)
    if (this.#waitTimeoutMs === 0) throw timeoutError()

    return new Promise((resolve, reject) => {
      const node = lock.waiters.add(owner, owner.startTs)
      const timer = this.#clock.after(this.#waitTimeoutMs, () => end(timeoutError()))
      const end = (error?: Error) => {
        timer.cancel()
        lock.waiters.remove(node)
        owner.wait = undefined
        if (error === undefined) resolve()
        else reject(error)
      }
      owner.wait = { lock, end }
      breakDeadlock(owner)
    })
  }

  #handOver(lock: Lock): void {
    const next = lock.waiters.oldest
    if (next === undefined) {
      this.#locks.delete(lock.key)
      return
    }
    lock.holder = next
    next.held.push(lock)
    next.wait!.end()
  }
}

function rejectOptions(extraArguments: readonly never[]): void {
  if (extraArguments.length > 0) throw new InvalidArgumentError('options', 'must be passed to the constructor')
}

/** If the new wait of `owner` has closed a cycle, fails the youngest transaction in it. There was no cycle before. */
function breakDeadlock(owner: Owner): void {
  const keys: string[] = []
  let victim = owner
  let current = owner
  do {
    if (current.wait === undefined) return
    if (current.startTs > victim.startTs) victim = current
    keys.push(current.wait.lock.key)
    current = current.wait.lock.holder
  } while (current !== owner)

  // The victim keeps its locks until its work has ended, so that it can roll back.
  victim.failure = new LockDeadlockError(keys)
  victim.wait!.end(victim.failure)
}
