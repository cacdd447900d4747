import { type HttpResponse, StrataError } from '@stratakv/core'
import type { ClusterAccess } from '@stratakv/dashboard'
import type { ChannelSecurityOptions } from '@stratakv/grpc/channel'
import type { ClusterToken } from './access/cluster-token.ts'
import { type HttpRequestOptions, sendHttpRequest } from './pd-http/http-request.ts'
import type { PdHttpClient } from './pd-http/pd-http.ts'

/** A store has no status port, so it cannot be queried over HTTP. */
class NoStatusPortError extends StrataError {
  readonly code = 'SERVER_NO_STATUS_PORT'
  readonly storeId: number
  constructor(storeId: number) {
    super(`store ${storeId} has no status port: set server.status-addr in its config`)
    this.storeId = storeId
  }
}

/** PD did not return the store's address. */
class StoreNotFoundError extends StrataError {
  readonly code = 'SERVER_STORE_NOT_FOUND'
  readonly storeId: number
  constructor(storeId: number, response: string) {
    super(`failed to get the address of store ${storeId} from PD: ${response.trim()}`)
    this.storeId = storeId
  }
}

/** HTTP access from one node to the others. */
export interface NodeClusterAccess extends ClusterAccess {
  /** POSTs `body` as JSON to a store's status port, with operator privileges. */
  postToStore(storeId: number, path: string, body: unknown, signal?: AbortSignal): Promise<HttpResponse>
}

export interface ClusterAccessDeps {
  readonly requestPlacementDriver: ClusterAccess['requestPlacementDriver']
  /** Authenticates requests to status ports that require a token. */
  readonly token: ClusterToken
  /** If omitted, TLS is not used. */
  readonly security?: ChannelSecurityOptions
}

/** Timeout of an HTTP request to a store's status port. */
const requestTimeoutMs = 5000
/** Timeout of a profile request. A busy store needs several seconds to read or merge hours of profiles. */
const profilesTimeoutMs = 60_000

/** Creates HTTP access to PD and to all stores' status ports, using this node's certificate and the cluster token. */
export function createClusterAccess({ requestPlacementDriver, token, security }: ClusterAccessDeps): NodeClusterAccess {
  const callStore = async (
    storeId: number,
    request: Pick<HttpRequestOptions, 'method' | 'path' | 'body' | 'signal'>,
  ): Promise<HttpResponse> => {
    const pdResponse = await requestPlacementDriver(`/pd/api/v1/store/${storeId}`, request.signal)
    const text = bodyText(pdResponse)
    if (pdResponse.status !== 200) throw new StoreNotFoundError(storeId, text)
    const { store } = JSON.parse(text) as { readonly store: { readonly status_address?: string } }
    if (!store.status_address) throw new NoStatusPortError(storeId)
    const headers = { authorization: `Bearer ${await token.current()}` }
    const timeoutMs = request.path.startsWith('/profiles/') ? profilesTimeoutMs : requestTimeoutMs
    const response = await sendHttpRequest({ ...request, address: store.status_address, headers, security, timeoutMs })
    return { status: response.status, contentType: response.contentType, body: response.body }
  }
  return {
    requestPlacementDriver,
    requestStore: (storeId, path, signal) => callStore(storeId, { method: 'GET', path, signal }),
    postToStore: (storeId, path, body, signal) => callStore(storeId, { method: 'POST', path, body, signal }),
  }
}

/** Returns a response body as a string. */
export function bodyText({ body }: Pick<HttpResponse, 'body'>): string {
  return typeof body === 'string' ? body : new TextDecoder().decode(body)
}

/** Returns a function that queries PD's HTTP API over the network. */
export function createRemotePdQuery(pd: PdHttpClient): ClusterAccess['requestPlacementDriver'] {
  return async (path, signal) => {
    const { status, text } = await pd.getRaw(path, signal)
    return { status, contentType: 'application/json', body: text }
  }
}
