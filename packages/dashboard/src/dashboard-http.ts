import { type HttpRequest, type HttpResponse, type HttpRoute, textResponse } from '@stratakv/core'
import { type ClusterAccess, listClusterStores } from './cluster-access.ts'
import { openSite, type Site } from './site.ts'

/** The status port paths that the dashboard may read. */
const storePaths = new Set([
  'status',
  'config',
  'locks',
  'flow-control',
  'history',
  'memory/history',
  'slow',
  'keyspaces',
  'profiles',
  'profiles/data',
  'profiles/files',
])

/** The paths under `/dashboard/api/data/` that are proxied to a store. */
const dataPaths = new Set(['keys', 'key', 'value'])

/**
 * Serves the dashboard under `/dashboard/`. The browser talks only to the node that served the pages, which proxies to
 * PD and the stores:
 *
 * - `GET /dashboard/api/pd/stores` maps to PD's `/pd/api/v1/stores`, and likewise for other PD paths.
 * - `GET /dashboard/api/stores/3/locks` maps to `/locks` on the status port of store 3.
 * - `GET /dashboard/api/data/keys` is proxied to a live store, unless the request arrived on a store's status port,
 *   where `dataRoutes` serves it directly.
 * - `GET /dashboard/api/keyvisual/heatmaps` is the Key Visualizer heatmap, at the same path as in TiDB Dashboard.
 *
 * The returned `index` handler serves index.html. `signInRoutes` mounts it at `/dashboard/`, because that path also
 * handles `?token=`.
 *
 * @param site Default: the built pages, loaded on the first request.
 */
export function dashboardRoutes(
  cluster: ClusterAccess,
  site?: Site,
): { routes: HttpRoute[]; index: HttpRoute['handle'] } {
  let sitePromise: Promise<Site> | undefined
  const respond = async (name: string, request: HttpRequest) => {
    sitePromise ??= site === undefined ? openSite() : Promise.resolve(site)
    return (await sitePromise).respond(name, request)
  }

  const pages = { method: 'GET', access: 'anyone' } as const
  return {
    index: async (request) =>
      (await respond('index.html', request)) ??
      textResponse(404, 'the dashboard assets are not built: run `npm run build`\n'),
    routes: [
      // The pages use relative URLs, so the path needs a trailing slash.
      {
        ...pages,
        path: '/dashboard',
        handle: () => ({ ...textResponse(308, ''), headers: { location: 'dashboard/' } }),
      },
      { ...pages, path: '/dashboard/:name{[\\w.-]+}', handle: (request) => respond(request.params.name!, request) },
      {
        method: 'GET',
        path: '/dashboard/api/*',
        handle: (request) => handleApi(cluster, request.path.slice('/dashboard/api/'.length), request),
      },
    ],
  }
}

/** Forwards the Data page's edits from the PD port to a live store, which checks `dashboard.data-changes`. */
export function dataChangeProxyRoutes(cluster: ClusterAccess): HttpRoute[] {
  const path = '/dashboard/api/data/key'
  const handle = async ({ method, query, body, signal }: HttpRequest) => {
    try {
      const storeId = await pickLiveStore(cluster, signal)
      return await cluster.callStore(storeId, { method, path: `${path}?${query}`, json: body, signal })
    } catch (error) {
      return textResponse(502, `${error instanceof Error ? error.message : String(error)}\n`)
    }
  }
  return [
    { method: 'PUT', path, handle },
    { method: 'DELETE', path, handle },
  ]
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
  const stores = await listClusterStores(cluster, signal)
  const liveStore = stores.find((store) => store.state_name === 'Up' && store.status_address)
  if (liveStore === undefined) throw new Error('no store with a status port is up')
  return liveStore.id
}
