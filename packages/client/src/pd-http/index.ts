/**
 * A client for PD's HTTP API: stores, regions, schedulers and the cluster status.
 *
 * @packageDocumentation
 */

export type { HttpClientResponse, HttpRequestOptions } from './http-request.ts'
export { fetchKeyspaceSize } from './keyspace-size.ts'
export {
  type HttpTransport,
  PdHttpClient,
  type PdHttpOptions,
  PdHttpStatusError,
  PdHttpUnreachableError,
} from './pd-http.ts'
export type { PdPeer, PdRegion, PdRegions, PdStore, PdStores } from './pd-responses.ts'
