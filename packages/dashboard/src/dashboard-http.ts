import { checkArgument, type HttpHandler, type HttpRequest, type HttpResponse, is, textResponse } from '@stratakv/core'
import { openSite, type Site, siteCheck } from './site.ts'

/** The dashboard's client for PD and the stores. Both methods reject if the target is unreachable. */
export interface ClusterAccess {
  /** Sends a request to PD. `path` starts with `/pd/api/` and includes the query. */
  requestPlacementDriver(path: string, signal?: AbortSignal): Promise<HttpResponse>
  /** Sends a request to a store's status port. `path` includes the query. */
  requestStore(storeId: number, path: string, signal?: AbortSignal): Promise<HttpResponse>
}

/** The status port paths that the dashboard may read. */
const storePaths = new Set([
  'status',
  'config',
  'locks',
  'flow-control',
  'history',
  'slow',
  'profiles',
  'profiles/data',
  'profiles/files',
])

/** The paths under `/dashboard/api/data/` that a store serves. */
const dataPaths = new Set(['keys', 'key', 'value'])

const clusterAccessCheck = is.implementing('ClusterAccess', 'requestPlacementDriver', 'requestStore')

/**
 * Serves the dashboard under `/dashboard/`. The browser talks only to the node that served the pages, which proxies to
 * the others:
 *
 * - `GET /dashboard/api/pd/stores` maps to PD's `/pd/api/v1/stores`, and likewise for other PD paths.
 * - `GET /dashboard/api/stores/3/locks` maps to `/locks` on the status port of store 3.
 * - `GET /dashboard/api/data/keys` is proxied to a store. If this node is itself a store, it serves the request before
 *   this handler runs.
 * - `GET /dashboard/api/keyvisual/heatmaps` is the Key Visualizer heatmap, at the same path as in TiDB Dashboard.
 *
 * @param site Default: the built pages, loaded on the first request.
 */
export function dashboardHttp(cluster: ClusterAccess, site?: Site): HttpHandler {
  checkArgument('cluster', cluster, clusterAccessCheck)
  if (site !== undefined) checkArgument('site', site, siteCheck)
  let sitePromise: Promise<Site> | undefined
  return async (request) => {
    const { method, path } = request
    if (path !== '/dashboard' && !path.startsWith('/dashboard/')) return undefined
    if (method !== 'GET' && method !== 'HEAD') return textResponse(405, 'method not allowed: use GET\n')
    // The pages use relative URLs, so the path needs a trailing slash.
    if (path === '/dashboard') return { ...textResponse(308, ''), headers: { location: 'dashboard/' } }
    const name = path.slice('/dashboard/'.length)
    if (name.startsWith('api/')) return handleApi(cluster, name.slice('api/'.length), request)
    sitePromise ??= site === undefined ? openSite() : Promise.resolve(site)
    const response = (await sitePromise).respond(name || 'index.html', request)
    if (response === undefined && name === '')
      return textResponse(404, 'the pages are not built: run `npm run build`\n')
    return response
  }
}

async function handleApi(
  cluster: ClusterAccess,
  name: string,
  request: HttpRequest,
): Promise<HttpResponse | undefined> {
  const { query, search = query.toString(), signal } = request
  const [section, ...rest] = name.split('/')
  const pathWithQuery = (parts: readonly string[]) =>
    search === '' ? parts.join('/') : `${parts.join('/')}?${search.replace(/^\?/, '')}`
  try {
    if (section === 'pd' && rest.length > 0) {
      return await cluster.requestPlacementDriver(`/pd/api/v1/${pathWithQuery(rest)}`, signal)
    }
    if (name === 'keyvisual/heatmaps') {
      const response = await cluster.requestPlacementDriver(`/pd/api/v1/${pathWithQuery([section!, ...rest])}`, signal)
      return response.status === 404 ? textResponse(404, "Key Visualizer requires StrataKV's PD\n") : response
    }
    if (section === 'data' && dataPaths.has(rest.join('/')))
      return await cluster.requestStore(
        await pickLiveStore(cluster, signal),
        `/dashboard/api/${pathWithQuery([section, ...rest])}`,
        signal,
      )
    const [id = '', ...storePath] = rest
    if (section === 'stores' && /^\d{1,15}$/.test(id) && storePaths.has(storePath.join('/'))) {
      return await cluster.requestStore(Number(id), `/${pathWithQuery(storePath)}`, signal)
    }
    return undefined
  } catch (error) {
    return textResponse(502, `${error instanceof Error ? error.message : String(error)}\n`)
  }
}

/** Picks a store that is up; any store can read the data of the whole cluster. @throws Error if there is none */
async function pickLiveStore(cluster: ClusterAccess, signal: AbortSignal | undefined): Promise<number> {
  const { body } = await cluster.requestPlacementDriver('/pd/api/v1/stores', signal)
  const text = typeof body === 'string' ? body : new TextDecoder().decode(body)
  const { stores } = JSON.parse(text) as StoreList
  const liveStore = stores.find(({ store }) => store.state_name === 'Up' && store.status_address)
  if (liveStore === undefined) throw new Error('no store with a status port is up')
  return liveStore.store.id
}

interface StoreList {
  readonly stores: readonly {
    readonly store: { readonly id: number; readonly state_name: string; readonly status_address?: string }
  }[]
}
