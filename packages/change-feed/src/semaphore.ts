/** A number of slots, which are granted in the order of the requests. */
export class Semaphore {
  readonly #slotCount: number
  readonly #waiters: (() => void)[] = []
  #heldCount = 0

  constructor(slotCount: number) {
    this.#slotCount = slotCount
  }

  get heldCount(): number {
    return this.#heldCount
  }

  /** Each call must be paired with `release`. */
  async acquire(): Promise<void> {
    if (this.#heldCount < this.#slotCount) this.#heldCount++
    else await new Promise<void>((resolve) => this.#waiters.push(resolve))
  }

  release(): void {
    const next = this.#waiters.shift()
    if (next === undefined) this.#heldCount--
    else next()
  }
}
