import { WriteOrder, type WriteTarget, type WriteTurn } from '@stratakv/client/internal'

/**
 * Orders the writes of one database by the time of their call. A transaction names its keys only when it has a timestamp
 * and its callback has run. Until then, later calls are held back, so that they enter the {@link WriteOrder} after it.
 */
export class CallOrder {
  readonly writes = new WriteOrder()
  /** The calls that are held back, oldest first, from `#head` on. The first has not declared its keys. */
  #held: Ticket[] = []
  #head = 0

  enter(target: WriteTarget): Ticket {
    const ticket = new Ticket(this, target)
    if (this.#held.length === 0) ticket.admit()
    else this.#held.push(ticket)
    return ticket
  }

  /** Keeps a place for a call that will declare its keys later. */
  reserve(): Ticket {
    const ticket = new Ticket(this, undefined)
    this.#held.push(ticket)
    return ticket
  }

  admitDeclared(): void {
    while (this.#held[this.#head]?.isDeclared) this.#held[this.#head++]!.admit()
    if (2 * this.#head < this.#held.length) return
    this.#held = this.#held.slice(this.#head)
    this.#head = 0
  }
}

/** One call's place in a {@link CallOrder}. */
export class Ticket {
  readonly #order: CallOrder
  #target: WriteTarget | undefined
  #turn: WriteTurn | undefined
  #onAdmitted: (() => void) | undefined
  #hasLeft = false

  constructor(order: CallOrder, target: WriteTarget | undefined) {
    this.#order = order
    this.#target = target
  }

  get isDeclared(): boolean {
    return this.#target !== undefined
  }

  /** Names the keys whose later writes must wait for this call. Only the first declaration counts. */
  declare(keys: readonly Uint8Array[]): void {
    if (this.isDeclared) return
    this.#target = [...keys]
    this.#order.admitDeclared()
  }

  admit(): void {
    if (!this.#hasLeft) this.#turn = this.#order.writes.enter(this.#target!)
    this.#onAdmitted?.()
  }

  /**
   * Resolves when the earlier writes have ended, or when `signal` is aborted. `undefined` if there is nothing to wait for.
   * @param undeclaredKeys the keys to wait for if the call has declared none
   */
  wait(signal: AbortSignal | undefined, undeclaredKeys?: readonly Uint8Array[]): Promise<void> | undefined {
    if (signal?.aborted) return undefined
    if (this.#turn === undefined) return this.#admitted(signal).then(() => this.wait(signal, undeclaredKeys))
    if (undeclaredKeys === undefined || this.#turn.hashes.length > 0) return this.#turn.wait(signal)
    return this.#order.writes.waitFor(undeclaredKeys, signal)
  }

  /** Must be called once, when the call has ended. */
  leave(): void {
    this.#hasLeft = true
    if (this.#turn !== undefined) this.#order.writes.leave(this.#turn)
    else this.declare([])
  }

  #admitted(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        signal?.removeEventListener('abort', done)
        resolve()
      }
      this.#onAdmitted = done
      signal?.addEventListener('abort', done)
    })
  }
}
