/** One operation on a register, as its caller saw it. Times are from a logical clock that all callers share. */
export type RegisterOperation =
  | { readonly type: 'read'; readonly invokedAt: number; readonly returnedAt: number; readonly value: string }
  | {
      readonly type: 'swap'
      readonly invokedAt: number
      /** `undefined` if the outcome is unknown: the swap may take effect at any later time, or never. */
      readonly returnedAt: number | undefined
      readonly previous: string
      readonly value: string
    }

/**
 * Searches for an order of the operations that respects their invocation and return times and explains every result.
 * This is the algorithm of Wing and Gong ("Testing and Verifying Concurrent Objects", 1993) with memoization (Lowe,
 * "Testing for Linearizability", 2017).
 *
 * @returns `undefined` if there is such an order; otherwise a description of how far the search got
 */
export function findLinearizabilityViolation(
  initial: string,
  history: readonly RegisterOperation[],
): string | undefined {
  const operations = [...history].sort((left, right) => left.invokedAt - right.invokedAt)
  const returnTimes = operations.map(({ returnedAt }) => returnedAt ?? Number.POSITIVE_INFINITY)
  const seen = new Set<string>()
  const isLinearized = new Array<boolean>(operations.length).fill(false)
  /** The linearization so far, with the register value before each operation. */
  const path: { at: number; before: string }[] = []
  let state = initial
  let furthest = { count: 0, state, first: 0 }
  /** Index from which to search for the next candidate. */
  let searchStart = 0
  for (;;) {
    const next = findCandidate(searchStart)
    if (next === undefined) {
      if (operations.every((_, at) => isLinearized[at] || returnTimes[at] === Number.POSITIVE_INFINITY))
        return undefined
      const undone = path.pop()
      if (undone === undefined) {
        const stuck = JSON.stringify(operations.slice(furthest.first, furthest.first + 3))
        return `${furthest.count} of ${operations.length} operations can be linearized, leaving the value ${furthest.state}; the next operations are ${stuck}`
      }
      isLinearized[undone.at] = false
      state = undone.before
      searchStart = undone.at + 1
      continue
    }
    const previousState = state
    const operation = operations[next]!
    isLinearized[next] = true
    state = operation.value
    const stateKey = `${encodeLinearizedSet()} ${state}`
    if (seen.has(stateKey)) {
      isLinearized[next] = false
      state = previousState
      searchStart = next + 1
      continue
    }
    seen.add(stateKey)
    path.push({ at: next, before: previousState })
    if (path.length > furthest.count) furthest = { count: path.length, state, first: isLinearized.indexOf(false) }
    searchStart = 0
  }

  /**
   * Returns the index of the first operation at or after `start` that can be linearized next. Such an operation matches
   * the register value, and was invoked before any other unlinearized operation returned.
   */
  function findCandidate(start: number): number | undefined {
    let earliestReturn = Number.POSITIVE_INFINITY
    for (let at = Math.max(0, isLinearized.indexOf(false)); at < operations.length; at++) {
      const operation = operations[at]!
      if (operation.invokedAt > earliestReturn) return undefined
      if (isLinearized[at]) continue
      if (at >= start && matchesState(operation)) return at
      earliestReturn = Math.min(earliestReturn, returnTimes[at]!)
    }
    return undefined
  }

  function matchesState(operation: RegisterOperation): boolean {
    return state === (operation.type === 'read' ? operation.value : operation.previous)
  }

  /**
   * Encodes the set of linearized operations as the length of the linearized prefix plus the linearized indexes after
   * it.
   */
  function encodeLinearizedSet(): string {
    const prefixLength = isLinearized.indexOf(false)
    if (prefixLength < 0) return 'all'
    const laterIndexes: number[] = []
    for (let at = prefixLength; at < isLinearized.length; at++) if (isLinearized[at]) laterIndexes.push(at)
    return `${prefixLength}:${laterIndexes.join(',')}`
  }
}
