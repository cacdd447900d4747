/** Blocks callers while it is frozen. */
export class FreezeGate {
  #thawed: Promise<void> | undefined
  #resolveThawed: (() => void) | undefined
  #isClosed = false

  get isFrozen(): boolean {
    return this.#thawed !== undefined
  }

  freeze(): void {
    if (this.#isClosed || this.#thawed !== undefined) return
    this.#thawed = new Promise((resolve) => {
      this.#resolveThawed = resolve
    })
  }

  thaw(): void {
    this.#resolveThawed?.()
    this.#resolveThawed = undefined
    this.#thawed = undefined
  }

  /** Thaws permanently, so that shutdown does not wait for frozen calls. */
  close(): void {
    this.#isClosed = true
    this.thaw()
  }

  /** Resolves when the gate is not frozen. It may be frozen again by the time the caller continues. */
  async whenThawed(): Promise<void> {
    while (this.#thawed !== undefined) await this.#thawed
  }
}
