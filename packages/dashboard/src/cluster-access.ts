import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import type { HttpRequestOptions, PdStore, PdStores } from '@stratakv/client/pd-http'
import type { HttpResponse } from '@stratakv/core'
import type { ModuleContext } from '@stratakv/server'
import { DashboardError } from './dashboard-error.ts'

/** The dashboard's HTTP client for PD and the stores. Each method rejects if its target is unreachable. */
export interface ClusterAccess {
  /** Sends a GET request to PD. `path` starts with `/pd/api/` and includes the query. */
  requestPlacementDriver(path: string, signal?: AbortSignal): Promise<HttpResponse>
  /** Sends a GET request to a store's status port. `path` includes the query. */
  requestStore(storeId: number, path: string, signal?: AbortSignal): Promise<HttpResponse>
  /** Sends any request to a store's status port, with `admin` access. */
  callStore(
    storeId: number,
    request: Pick<HttpRequestOptions, 'method' | 'path' | 'body' | 'json' | 'signal'>,
  ): Promise<HttpResponse>
}

/** Timeout of an HTTP request to a store's status port. */
const requestTimeoutMs = 5000
/** Timeout of a profile request. A busy store needs several seconds to read or merge hours of profiles. */
const profilesTimeoutMs = 60_000

/** Creates HTTP access to PD and to all stores' status ports, using this node's certificate and the cluster token. */
export function createClusterAccess({ pdHttp, auth }: Pick<ModuleContext, 'pdHttp' | 'auth'>): ClusterAccess {
  const requestPlacementDriver: ClusterAccess['requestPlacementDriver'] = async (path, signal) => {
    const { status, text } = await pdHttp.getRaw(path, signal)
    return { status, contentType: 'application/json', body: text }
  }

  const callStore: ClusterAccess['callStore'] = async (storeId, request) => {
    const pdResponse = await requestPlacementDriver(`/pd/api/v1/store/${storeId}`, request.signal)
    const text = bodyText(pdResponse)
    if (pdResponse.status !== 200)
      throw new DashboardError(
        'SERVER_STORE_NOT_FOUND',
        `failed to get the address of store ${storeId} from PD: ${text.trim()}`,
      )
    const { store } = JSON.parse(text) as { readonly store: { readonly status_address?: string } }
    if (!store.status_address)
      throw new DashboardError(
        'SERVER_NO_STATUS_PORT',
        `store ${storeId} has no status port: set server.status-addr in its config`,
      )

    const headers = { authorization: `Bearer ${await auth.token()}` }
    const timeoutMs = request.path.startsWith('/profiles/') ? profilesTimeoutMs : requestTimeoutMs
    const response = await sendHttpRequest({
      ...request,
      address: store.status_address,
      headers,
      security: auth.tls,
      timeoutMs,
    })
    return { status: response.status, contentType: response.contentType, body: response.body }
  }

  return {
    requestPlacementDriver,
    requestStore: (storeId, path, signal) => callStore(storeId, { method: 'GET', path, signal }),
    callStore,
  }
}

/** Returns all stores that are not tombstones. @throws if PD is unreachable */
export async function listClusterStores(cluster: ClusterAccess, signal?: AbortSignal): Promise<PdStore['store'][]> {
  const response = await cluster.requestPlacementDriver('/pd/api/v1/stores', signal)
  if (response.status !== 200) throw new Error(`failed to list stores from PD: ${bodyText(response).trim()}`)
  const { stores } = JSON.parse(bodyText(response)) as PdStores
  return (stores ?? []).map(({ store }) => store).filter((store) => store.state_name !== 'Tombstone')
}

/** Returns a response body as a string. */
export function bodyText({ body }: Pick<HttpResponse, 'body'>): string {
  return typeof body === 'string' ? body : new TextDecoder().decode(body)
}
