import {
  checkArgument,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  is,
  type Rpc,
  StrataError,
  textResponse,
} from '@stratakv/core'
import { isMember } from '../argument-checks.ts'
import { MemberNotFoundError } from '../member/member-errors.ts'
import { addressOfMember, type GroupMember, type MemberId } from '../member/member-info.ts'
import { memberMethods } from '../member/member-methods.ts'
import type { PlacementDriverMember } from '../member/placement-driver-member.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { pdHttp } from './http.ts'
import { protocolVersion } from './http-json.ts'
import { createRouter, HttpError, percentDecode, type Route, type RouteRequest } from './http-routes.ts'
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
 * Matches the membership and health paths. Every member serves GET requests for them, even while there is no leader.
 */
const memberPathPattern = /^\/pd(\/api\/v1)?\/(members|leader|health|ping)(\/|$)/

/**
 * PD's HTTP API for one member of a multi-member PD. As in PD 6.1, followers forward requests to the leader. A request
 * is forwarded at most once: if the receiver is not the leader either, the request is rejected.
 */
export function memberHttp(member: PlacementDriverMember, deps: MemberHttpDeps): HttpHandler {
  checkArgument('member', member, isMember)
  checkArgument('deps', deps, is.having({ rpc: is.rpc, forward: is.function }))
  const handleMemberRequest = createRouter('/pd', memberRoutes(member, deps))
  let cached: { readonly driver: EmbeddedPlacementDriver; readonly handle: HttpHandler } | undefined
  return (request) => {
    const { method, path } = request
    if (path !== '/pd' && !path.startsWith('/pd/')) return undefined
    const isMemberRequest = memberPathPattern.test(path)
    if (isMemberRequest && method === 'GET') return handleMemberRequest(request)
    const { current } = member
    if (current === undefined) return forwardToLeader(member, deps, request)
    if (isMemberRequest) return handleMemberRequest(request)
    if (cached?.driver !== current) cached = { driver: current, handle: pdHttp(current) }
    return cached.handle(request)
  }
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
    return textResponse(500, `redirect failed: ${error instanceof Error ? error.message : String(error)}\n`)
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
    { method: 'GET', path: '/leader', handle: () => (member.leader === undefined ? null : memberJson(member.leader)) },
    {
      method: 'POST',
      path: '/leader/resign',
      handle: () => applyChange(member.resign(), 'The resign command is submitted.'),
    },
    {
      method: 'POST',
      path: '/leader/transfer/{name}',
      handle: (request) =>
        applyChange(member.transferLeader(findMember(request).id), 'The transfer command is submitted.'),
    },
    {
      method: 'DELETE',
      path: '/members/name/{name}',
      handle: (request) => {
        const { id, name } = findMember(request)
        return applyChange(member.removeMember(id), `removed, pd: ${name}`)
      },
    },
    {
      method: 'DELETE',
      path: '/members/id/{id}',
      handle: (request) => {
        const id = memberIdParameter(request)
        return applyChange(member.removeMember(id), `removed, pd: ${id}`)
      },
    },
  ]
  const withPrefix = (prefix: string, list: readonly Route[]) =>
    list.map((route) => ({ ...route, path: prefix + route.path }))
  return [...withPrefix('/pd/api/v1', routes), ...withPrefix('/pd', [health, ping])]
}

function memberIdParameter(request: RouteRequest): MemberId {
  const text = request.parameter('id')
  const id = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(id)) throw new HttpError(400, `"${text}" is not a valid id`)
  return id
}

async function applyChange(change: Promise<void>, successMessage: string): Promise<Json> {
  try {
    await change
    return successMessage
  } catch (error) {
    if (error instanceof MemberNotFoundError) throw new HttpError(404, error.message)
    if (error instanceof StrataError) throw new HttpError(500, error.message)
    throw error
  }
}

function membersJson(member: PlacementDriverMember): Json {
  const leader = member.leader && memberJson(member.leader)
  return {
    header: { cluster_id: member.clusterId ?? 0n },
    members: member.members.map(memberJson),
    leader,
    etcd_leader: leader,
  }
}

function memberJson({ id, name, clientUrls }: GroupMember): Json {
  // Members communicate over their client URLs, so those are also reported as the peer URLs.
  return {
    name,
    member_id: id,
    peer_urls: [...clientUrls],
    client_urls: [...clientUrls],
    binary_version: protocolVersion,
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
