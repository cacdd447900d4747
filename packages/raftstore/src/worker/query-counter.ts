import type { QueryCounts, QueryKind } from '@stratakv/core'

const kinds = [
  ...['get', 'scan', 'put', 'prewrite', 'commit'],
  ...['acquirePessimisticLock', 'rollback', 'delete', 'deleteRange'],
] as readonly QueryKind[]

/** Counts client requests by kind. */
export class QueryCounter {
  total = 0
  reads = 0
  readonly #counts = kinds.map(() => 0)

  add(kind: QueryKind): void {
    this.total++
    if (kind === 'get' || kind === 'scan') this.reads++
    this.#counts[kinds.indexOf(kind)]!++
  }

  /** A copy of the counts. */
  get counts(): QueryCounts {
    return Object.fromEntries(kinds.map((kind, index) => [kind, this.#counts[index]]))
  }
}

export function queriesSince(current: QueryCounts, earlier: QueryCounts = {}): QueryCounts {
  return Object.fromEntries(kinds.map((kind) => [kind, (current[kind] ?? 0) - (earlier[kind] ?? 0)]))
}
