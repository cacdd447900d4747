/**
 * A raw request that a store sends as part of the migration:
 * - `copy`: reads or writes the API V2 copies of API V1 keys;
 * - `pass`: forwards an API V2 client's request as an API V1 request.
 */
export interface InternalRequest {
  readonly kind: 'copy' | 'pass'
  /**
   * Sequence number of the migration. A store rejects the request unless this matches its current migration.
   */
  readonly migrationId: number
}

const sourcePattern = /^api-move-(copy|pass)-(\d+)$/

/** Formats the `Context.request_source` value. It is sent between stores, so its format must not change. */
export function internalRequestSource({ kind, migrationId }: InternalRequest): string {
  return `api-move-${kind}-${migrationId}`
}

/** Returns `undefined` for a client request. */
export function parseInternalRequest(requestSource: string | undefined): InternalRequest | undefined {
  if (requestSource === undefined || requestSource === '') return undefined
  const found = sourcePattern.exec(requestSource)
  return found === null ? undefined : { kind: found[1] as InternalRequest['kind'], migrationId: Number(found[2]) }
}
