import type { RawRequestHandler, RequestContext } from '@stratakv/storage'

/** Intercepts the raw requests of a store. */
export interface RawInterceptor {
  /** Serves all raw requests of clients and other stores. */
  readonly requests: RawRequestHandler
  /**
   * Records the sender of an API V1 raw request.
   * @param peer `host:port`, or `in-process`
   */
  recordCall(context: Pick<RequestContext, 'apiVersion' | 'requestSource'> | undefined, peer: string): void
}
