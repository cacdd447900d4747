import {
  checkArgument,
  type HttpAnswer,
  type HttpHandler,
  type HttpRequest,
  is,
  type Rpc,
  StrataError,
  textAnswer,
} from '@stratakv/core'
import { isMember } from '../argument-checks.ts'
import { MemberNotFoundError } from '../member/member-errors.ts'
import { addressOfMember, type GroupMember, type MemberId } from '../member/member-info.ts'
import { memberMethods } from '../member/member-methods.ts'
import type { PlacementDriverMember } from '../member/placement-driver-member.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { pdHttp } from './http.ts'
import { protocolVersion } from './http-forms.ts'
import { HttpError, percentDecoded, type Route, type RouteCall, routed } from './http-routes.ts'
import type { Json } from './json-text.ts'

export interface MemberHttpDeps {
  /** Used for health checks of the other members. */
  readonly rpc: Rpc
  /**
   * Forwards a request to the leader, with this member's name in the `pd-redirector` header. Rejects if the leader does
   * not respond.
   */
  forward(request: HttpRequest, leader: GroupMember): Promise<HttpAnswer>
}

/** A member that does not respond within this time is reported as unhealthy. */
const maxHealthMs = 1000

/** Membership paths. Every member serves reads of them, even while there is no leader. */
const memberPath = /^\/pd(\/api\/v1)?\/(members|leader|health|ping)(\/|$)/

/**
 * PD's HTTP API for one member of a multi-member PD. As in PD 6.1, followers forward requests to the leader. A request
 * is forwarded at most once: if the receiver is not the leader either, the request is rejected.
 */
export function memberHttp(member: PlacementDriverMember, deps: MemberHttpDeps): HttpHandler {
  checkArgument('member', member, isMember)
  checkArgument('deps', deps, is.having({ rpc: is.rpc, forward: is.function }))
  const aboutMembers = routed('/pd', memberRoutes(member, deps))
  let led: { readonly driver: EmbeddedPlacementDriver; readonly handle: HttpHandler } | undefined
  return (request) => {
    const { method, path } = request
    if (path !== '/pd' && !path.startsWith('/pd/')) return undefined
    const isAboutMembers = memberPath.test(path)
    if (isAboutMembers && method === 'GET') return aboutMembers(request)
    const { current } = member
    if (current === undefined) return forwarded(member, deps, request)
    if (isAboutMembers) return aboutMembers(request)
    if (led?.driver !== current) led = { driver: current, handle: pdHttp(current) }
    return led.handle(request)
  }
}

async function forwarded(
  member: PlacementDriverMember,
  deps: MemberHttpDeps,
  request: HttpRequest,
): Promise<HttpAnswer> {
  if (request.headers?.['pd-redirector'] !== undefined) return textAnswer(500, 'redirect to not leader\n')
  const { leader, self } = member
  if (leader === undefined || leader.id === self.id) return textAnswer(503, 'no leader\n')
  try {
    return await deps.forward(request, leader)
  } catch (error) {
    return textAnswer(500, `redirect failed: ${error instanceof Error ? error.message : String(error)}\n`)
  }
}

function memberRoutes(member: PlacementDriverMember, { rpc }: MemberHttpDeps): Route[] {
  const called = (call: RouteCall): GroupMember => {
    const name = new TextDecoder().decode(percentDecoded(call.parameter('name')))
    const found = member.members.find((each) => each.name === name)
    if (found === undefined) throw new HttpError(404, `not found, pd: ${name}`)
    return found
  }
  const health = { method: 'GET', path: '/health', answer: () => healthJson(member, rpc) } as const
  const ping = { method: 'GET', path: '/ping', answer: () => ({}) } as const
  const routes: Route[] = [
    health,
    ping,
    { method: 'GET', path: '/members', answer: () => membersJson(member) },
    { method: 'GET', path: '/leader', answer: () => (member.leader === undefined ? null : memberJson(member.leader)) },
    {
      method: 'POST',
      path: '/leader/resign',
      answer: () => changed(member.resign(), 'The resign command is submitted.'),
    },
    {
      method: 'POST',
      path: '/leader/transfer/{name}',
      answer: (call) => changed(member.transferLeader(called(call).id), 'The transfer command is submitted.'),
    },
    {
      method: 'DELETE',
      path: '/members/name/{name}',
      answer: (call) => {
        const { id, name } = called(call)
        return changed(member.removeMember(id), `removed, pd: ${name}`)
      },
    },
    {
      method: 'DELETE',
      path: '/members/id/{id}',
      answer: (call) => {
        const id = idOf(call)
        return changed(member.removeMember(id), `removed, pd: ${id}`)
      },
    },
  ]
  const below = (prefix: string, list: readonly Route[]) =>
    list.map((route) => ({ ...route, path: prefix + route.path }))
  return [...below('/pd/api/v1', routes), ...below('/pd', [health, ping])]
}

function idOf(call: RouteCall): MemberId {
  const text = call.parameter('id')
  const id = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(id)) throw new HttpError(400, `"${text}" is not a valid id`)
  return id
}

async function changed(change: Promise<void>, text: string): Promise<Json> {
  try {
    await change
    return text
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
  // Peer traffic uses the client URLs.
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
      health: each.id === member.self.id || (await answers(rpc, each)),
    })),
  )
}

async function answers(rpc: Rpc, member: GroupMember): Promise<boolean> {
  try {
    const { self } = await rpc.unary(addressOfMember(member), memberMethods.look, {}, { timeoutMs: maxHealthMs })
    return self.id === member.id
  } catch {
    return false
  }
}
