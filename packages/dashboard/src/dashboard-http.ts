import { checkArgument, type HttpAnswer, type HttpHandler, type HttpRequest, is, textAnswer } from '@stratakv/core'
import { openSite, type Site, siteCheck } from './site.ts'

/** How the pages reach the cluster. Both calls reject when nobody answers. */
export interface ClusterAccess {
  /** Asks the placement driver. `path` begins with `/pd/api/` and has the query. */
  askPlacementDriver(path: string, signal?: AbortSignal): Promise<HttpAnswer>
  /** Asks the status port of a store. `path` has the query. */
  askStore(storeId: number, path: string, signal?: AbortSignal): Promise<HttpAnswer>
}

/** What the pages may read from a store's status port. */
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

/** What a store tells of its keys below `/dashboard/api/data/`. */
const dataNames = new Set(['keys', 'key', 'value'])

const clusterAccessCheck = is.implementing('ClusterAccess', 'askPlacementDriver', 'askStore')

/**
 * Serves the pages below `/dashboard/`. A browser talks only to the node that it got them from, which asks the others:
 *
 * - `GET /dashboard/api/pd/stores` is `/pd/api/v1/stores` of the placement driver, and so for its other paths.
 * - `GET /dashboard/api/stores/3/locks` is `/locks` on the status port of store 3.
 * - `GET /dashboard/api/data/keys` is answered by a store. A node that is a store answers it before this handler is asked.
 * - `GET /dashboard/api/keyvisual/heatmaps` is the heat map of keys, as TiDB Dashboard has it at this path.
 *
 * @param site default: the built pages, read at the first request
 */
export function dashboardHttp(cluster: ClusterAccess, site?: Site): HttpHandler {
  checkArgument('cluster', cluster, clusterAccessCheck)
  if (site !== undefined) checkArgument('site', site, siteCheck)
  let opening: Promise<Site> | undefined
  return async (request) => {
    const { method, path } = request
    if (path !== '/dashboard' && !path.startsWith('/dashboard/')) return undefined
    if (method !== 'GET' && method !== 'HEAD') return textAnswer(405, 'only GET is served here\n')
    // The pages name their files relative to their directory.
    if (path === '/dashboard') return { ...textAnswer(308, ''), headers: { location: 'dashboard/' } }
    const name = path.slice('/dashboard/'.length)
    if (name.startsWith('api/')) return answerApi(cluster, name.slice('api/'.length), request)
    opening ??= site === undefined ? openSite() : Promise.resolve(site)
    const answer = (await opening).answer(name || 'index.html', request)
    if (answer === undefined && name === '') return textAnswer(404, 'the pages are not built: run `npm run build`\n')
    return answer
  }
}

async function answerApi(cluster: ClusterAccess, name: string, request: HttpRequest): Promise<HttpAnswer | undefined> {
  const { query, search = query.toString(), signal } = request
  const [area, ...rest] = name.split('/')
  const path = (parts: readonly string[]) =>
    search === '' ? parts.join('/') : `${parts.join('/')}?${search.replace(/^\?/, '')}`
  try {
    if (area === 'pd' && rest.length > 0) {
      return await cluster.askPlacementDriver(`/pd/api/v1/${path(rest)}`, signal)
    }
    if (name === 'keyvisual/heatmaps') {
      const answer = await cluster.askPlacementDriver(`/pd/api/v1/${path([area!, ...rest])}`, signal)
      return answer.status === 404 ? textAnswer(404, "only StrataKV's placement driver keeps a heat map\n") : answer
    }
    if (area === 'data' && dataNames.has(rest.join('/')))
      return await cluster.askStore(await anyStore(cluster, signal), `/dashboard/api/${path([area, ...rest])}`, signal)
    const [id = '', ...asked] = rest
    if (area === 'stores' && /^\d{1,15}$/.test(id) && storePaths.has(asked.join('/'))) {
      return await cluster.askStore(Number(id), `/${path(asked)}`, signal)
    }
    return undefined
  } catch (error) {
    return textAnswer(502, `${error instanceof Error ? error.message : String(error)}\n`)
  }
}

/** Every store can read the data of all. @throws Error when none is there */
async function anyStore(cluster: ClusterAccess, signal: AbortSignal | undefined): Promise<number> {
  const { body } = await cluster.askPlacementDriver('/pd/api/v1/stores', signal)
  const text = typeof body === 'string' ? body : new TextDecoder().decode(body)
  const { stores } = JSON.parse(text) as StoreList
  const found = stores.find(({ store }) => store.state_name === 'Up' && store.status_address)
  if (found === undefined) throw new Error('no store with a status port is up')
  return found.store.id
}

interface StoreList {
  readonly stores: readonly {
    readonly store: { readonly id: number; readonly state_name: string; readonly status_address?: string }
  }[]
}
