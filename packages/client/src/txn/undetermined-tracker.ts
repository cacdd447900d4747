import type { CallScope } from '../call-scope.ts'

/**
 * Tracks whether a request in one step of a commit may have been executed without a later response confirming its
 * outcome.
 */
export class UndeterminedTracker {
  readonly #scope: CallScope
  #settledCount: number

  constructor(scope: CallScope) {
    this.#scope = scope
    this.#settledCount = scope.undeterminedCount
  }

  /** Call this when the store responds. The response also settles earlier attempts of the same request. */
  onResponse(): void {
    this.#settledCount = this.#scope.undeterminedCount
  }

  get isUndetermined(): boolean {
    return this.#scope.undeterminedCount > this.#settledCount
  }
}
