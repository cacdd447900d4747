import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type Rpc,
  StrataError,
  textResponse,
} from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { HttpRouter } from '@stratakv/grpc/http-router'
import { MemberError } from '../member/member-error.ts'
import { addressOfMember, type GroupMember } from '../member/member-info.ts'
import { memberMethods } from '../member/member-methods.ts'
import type { PlacementDriverMember } from '../member/placement-driver-member.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { pdRoutes } from './http.ts'
import { idParameter } from './http-parameters.ts'
import {
  HttpError,
  jsonApiHandler,
  pdPath,
  percentDecode,
  type Route,
  type RouteRequest,
  withPathPrefix,
} from './http-routes.ts'
import type { Json } from './json-format.ts'

export interface MemberHttpDeps {
  /** Used for health checks of the other members. */
  readonly rpc: Rpc
  /**
   * Forwards a request to the leader, with this member's name in the `pd-redirector` header. Rejects if the leader does
   * not respond.
   */
  forward(request: HttpRequest, leader: GroupMember): Promise<HttpResponse>
}

/** A member that does not respond within this time is reported as unhealthy. */
const healthCheckTimeoutMs = 1000

/**
 * PD's HTTP API for one member of a multi-member PD. As in PD 6.1, followers forward requests to the leader. A request
 * is forwarded at most once: if the receiver is not the leader either, the request is rejected.
 */
export function memberHttp(member: PlacementDriverMember, deps: MemberHttpDeps): HttpHandler {
  const routes = memberRoutes(member, deps)
  // Every member reports membership and health, even while there is no leader.
  const localRoutes = new HttpRouter(routes.filter(({ method }) => method === 'GET'))
  const handleLocally = jsonApiHandler(routes)
  let cached: { readonly driver: EmbeddedPlacementDriver; readonly handle: HttpHandler } | undefined
  const handle: HttpHandler = (request) => {
    const path = pdPath(request.path)
    if (path === undefined) return undefined
    if (localRoutes.find(request.method, path) !== undefined) return handleLocally(request)
    const { current } = member
    if (current === undefined)
      return member.leaseLapse?.ended.then(() => handle(request)) ?? forwardToLeader(member, deps, request)
    // `routes` comes first, so that it overrides the single-member versions of the same routes in `pdRoutes`.
    if (cached?.driver !== current)
      cached = { driver: current, handle: jsonApiHandler([...routes, ...pdRoutes(current)]) }
    return cached.handle(request)
  }
  return handle
}

async function forwardToLeader(
  member: PlacementDriverMember,
  deps: MemberHttpDeps,
  request: HttpRequest,
): Promise<HttpResponse> {
  if (request.headers?.['pd-redirector'] !== undefined) return textResponse(500, 'redirect to not leader\n')
  const { leader, self } = member
  if (leader === undefined || leader.id === self.id) return textResponse(503, 'no leader\n')
  try {
    return await deps.forward(request, leader)
  } catch (error) {
    return textResponse(500, `redirect failed: ${errorMessage(error)}\n`)
  }
}

function memberRoutes(member: PlacementDriverMember, { rpc }: MemberHttpDeps): Route[] {
  const findMember = (request: RouteRequest): GroupMember => {
    const name = new TextDecoder().decode(percentDecode(request.parameter('name')))
    const found = member.members.find((each) => each.name === name)
    if (found === undefined) throw new HttpError(404, `not found, pd: ${name}`)
    return found
  }

  const health = { method: 'GET', path: '/health', handle: () => healthJson(member, rpc) } as const
  const ping = { method: 'GET', path: '/ping', handle: () => ({}) } as const
  const routes: Route[] = [
    health,
    ping,
    { method: 'GET', path: '/members', handle: () => membersJson(member) },
    {
      method: 'GET',
      path: '/leader',
      handle: () => (member.leader === undefined ? null : memberJson(member.leader, member.version)),
    },
    {
      method: 'POST',
      path: '/leader/resign',
      handle: () => applyChange(member.resign(), 'The resign command is submitted.'),
    },
    {
      method: 'POST',
      path: '/leader/transfer/:name',
      handle: (request) =>
        applyChange(member.transferLeader(findMember(request).id), 'The transfer command is submitted.'),
    },
    {
      method: 'DELETE',
      path: '/members/name/:name',
      handle: (request) => {
        const { id, name } = findMember(request)
        return applyChange(member.removeMember(id), `removed, pd: ${name}`)
      },
    },
    {
      method: 'DELETE',
      path: '/members/id/:id',
      handle: (request) => {
        const id = idParameter(request)
        return applyChange(member.removeMember(id), `removed, pd: ${id}`)
      },
    },
  ]
  return [...withPathPrefix('/pd/api/v1', routes), ...withPathPrefix('/pd', [health, ping])]
}

async function applyChange(change: Promise<void>, successMessage: string): Promise<Json> {
  try {
    await change
    return successMessage
  } catch (error) {
    if (error instanceof MemberError && error.code === 'PD_MEMBER_NOT_FOUND') throw new HttpError(404, error.message)
    if (error instanceof StrataError) throw new HttpError(500, error.message)
    throw error
  }
}

function membersJson(member: PlacementDriverMember): Json {
  const leader = member.leader && memberJson(member.leader, member.version)
  return {
    header: { cluster_id: member.clusterId ?? 0n },
    members: member.members.map((each) => memberJson(each, member.version)),
    leader,
    etcd_leader: leader,
  }
}

function memberJson({ id, name, clientUrls, isVoter }: GroupMember, version: string): Json {
  // Members communicate over their client URLs, so those are also reported as the peer URLs.
  return {
    name,
    member_id: id,
    peer_urls: [...clientUrls],
    client_urls: [...clientUrls],
    binary_version: `v${version}`,
    // An extension. A new member counts toward the quorum only once it has caught up.
    is_learner: isVoter ? undefined : true,
  }
}

async function healthJson(member: PlacementDriverMember, rpc: Rpc): Promise<Json> {
  return Promise.all(
    member.members.map(async (each) => ({
      name: each.name,
      member_id: each.id,
      client_urls: [...each.clientUrls],
      health: each.id === member.self.id || (await isReachable(rpc, each)),
    })),
  )
}

async function isReachable(rpc: Rpc, member: GroupMember): Promise<boolean> {
  try {
    const { self } = await rpc.unary(
      addressOfMember(member),
      memberMethods.describe,
      {},
      { timeoutMs: healthCheckTimeoutMs },
    )
    return self.id === member.id
  } catch {
    return false
  }
}
