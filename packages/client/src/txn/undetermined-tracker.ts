import type { CallScope } from '../call-scope.ts'

/**
 * Tracks whether one step of a commit has an undetermined outcome: an attempt got no response but may have been
 * executed, and no later response has confirmed the result.
 */
export class UndeterminedTracker {
  readonly #scope: CallScope
  #settledCount: number

  constructor(scope: CallScope) {
    this.#scope = scope
    this.#settledCount = scope.undeterminedCount
  }

  /**
   * Call this when the store responds. The response also settles the outcome of earlier attempts of the same request.
   */
  onResponse(): void {
    this.#settledCount = this.#scope.undeterminedCount
  }

  get isUndetermined(): boolean {
    return this.#scope.undeterminedCount > this.#settledCount
  }
}
