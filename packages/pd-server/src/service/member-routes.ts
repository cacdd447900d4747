import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { memberJson } from './http-json.ts'
import { HttpError, type Route } from './http-routes.ts'

/**
 * Health check routes. They are served under `/pd/api/v1` and also under `/pd`, the legacy prefix that older tools use.
 */
export function healthRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'GET',
      path: '/health',
      handle: () => [{ name: pd.name, member_id: pd.memberId, client_urls: [...pd.clientUrls], health: true }],
    },
    { method: 'GET', path: '/ping', handle: () => ({}) },
  ]
}

/**
 * Routes of a single-member PD for `pd-ctl member` and for version information. They also work before the cluster is
 * bootstrapped.
 */
export function memberRoutes(pd: EmbeddedPlacementDriver): Route[] {
  /**
   * A single-member PD cannot transfer leadership or remove its member. Upstream PD also rejects a resign request if
   * there is no other member.
   */
  const reject = () => {
    throw new HttpError(500, 'this is the only PD member, so it cannot transfer leadership or be removed')
  }

  return [
    {
      method: 'GET',
      path: '/version',
      handle: () => ({ version: `v${pd.version}`, build_time: '', hash: '', branch: 'stratakv' }),
    },
    {
      method: 'GET',
      path: '/status',
      handle: () => ({
        build_ts: '',
        version: `v${pd.version}`,
        git_hash: '',
        start_timestamp: Math.floor(pd.startedAtMs / 1000),
      }),
    },
    {
      method: 'GET',
      path: '/members',
      handle: () => ({
        header: { cluster_id: pd.id },
        members: [memberJson(pd)],
        leader: memberJson(pd),
        etcd_leader: memberJson(pd),
      }),
    },
    { method: 'GET', path: '/leader', handle: () => memberJson(pd) },
    { method: 'POST', path: '/leader/resign', handle: reject },
    { method: 'POST', path: '/leader/transfer/:name', handle: reject },
    { method: 'DELETE', path: '/members/name/:name', handle: reject },
    { method: 'DELETE', path: '/members/id/:id', handle: reject },
  ]
}
