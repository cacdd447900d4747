/**
 * A raw request that a store sends as part of the migration:
 * - `copy`: reads or writes copies in the API V2 encoding;
 * - `pass`: forwards an API V2 client's request as an API V1 request.
 */
export interface OwnRequest {
  readonly kind: 'copy' | 'pass'
  /**
   * Sequence number of the migration. Requests with another number come from a store with stale state and are rejected.
   */
  readonly move: number
}

const mark = /^api-move-(copy|pass)-(\d+)$/

/** Formats the `Context.request_source` value. It is sent between stores, so its format must not change. */
export function ownRequestSource({ kind, move }: OwnRequest): string {
  return `api-move-${kind}-${move}`
}

/** Returns `undefined` for a client request. */
export function ownRequestOf(requestSource: string | undefined): OwnRequest | undefined {
  if (requestSource === undefined || requestSource === '') return undefined
  const found = mark.exec(requestSource)
  return found === null ? undefined : { kind: found[1] as OwnRequest['kind'], move: Number(found[2]) }
}
