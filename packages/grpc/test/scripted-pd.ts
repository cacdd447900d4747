import {
  composeTimestamp,
  type MethodBinding,
  type Rpc,
  RpcStatusError,
  rpcStatus,
  streaming,
  unary,
} from '@stratakv/core'
import { PdClient, type PdClientOptions } from '@stratakv/grpc/pd-client'
import { type InProcessServer, InProcessServers, inProcessRpc } from '@stratakv/memory'
import { pdMethods } from '@stratakv/proto'
import {
  AllocIDResponse,
  ErrorType,
  GetAllStoresResponse,
  GetMembersResponse,
  GetStoreResponse,
  Member,
  StoreHeartbeatResponse,
  type TsoRequest,
} from '@stratakv/proto/pdpb'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'

/** A scripted PD cluster. Its members can be stopped individually, and all share this state. */
export interface ScriptedPds {
  readonly clock: SimulatedClock
  readonly rpc: Rpc
  clusterId: bigint
  leader: string
  /** The leader that a member reports, if not `leader`. `undefined` means that it knows none. */
  readonly views: Map<string, string | undefined>
  /** Members that accept calls and never respond. */
  readonly frozen: Set<string>
  /** The member address of each region heartbeat that was received. */
  readonly reports: string[]
  /** Number of GetMembers calls. */
  memberCalls: number
  /** The member address of each region heartbeat stream that was opened. */
  readonly reportStreams: string[]
  /** The Tso requests received, each with the member's address. */
  readonly tsoRequests: { address: string; count: number }[]
  /** Called before responding to a Tso request. If it returns true, no response is sent. */
  onTso: ((address: string, request: TsoRequest, end: () => void) => boolean) | undefined
  physical: number
  logical: number
  /** If true, allocates one ID per call, as PD 6.1 does. */
  allocatesSingleIds: boolean
  /** The last allocated ID. */
  nextId: number
  idCalls: number
  start(address: string): void
  stop(address: string): void
  client(options?: Partial<PdClientOptions>): PdClient
}

export const addresses = ['pd1:2379', 'pd2:2379', 'pd3:2379'] as const

export function scriptedPds(): ScriptedPds {
  const clock = simulatedClock()
  const servers = new InProcessServers()
  const running = new Map<string, InProcessServer>()
  const member = (address: string) =>
    Member.create({
      name: address,
      memberId: BigInt(addresses.indexOf(address as never) + 1),
      clientUrls: [`http://${address}`],
    })
  const header = () => ({ clusterId: pds.clusterId, error: undefined })
  const requireLeader = (address: string) => {
    if (address !== pds.leader) throw new RpcStatusError(rpcStatus.unavailable, 'not leader')
  }
  const methods = (address: string): MethodBinding[] => [
    unary(pdMethods.getMembers, () => {
      pds.memberCalls++
      if (pds.frozen.has(address)) return new Promise<never>(() => {})
      const leader = pds.views.has(address) ? pds.views.get(address) : pds.leader
      return GetMembersResponse.create({
        header: header(),
        members: addresses.map(member),
        leader: leader === undefined ? undefined : member(leader),
      })
    }),
    streaming(pdMethods.regionHeartbeat, (stream) => {
      pds.reportStreams.push(address)
      stream.onMessage(() => pds.reports.push(address))
    }),
    unary(pdMethods.getAllStores, () => GetAllStoresResponse.create({ header: header() })),
    unary(pdMethods.getStore, () =>
      GetStoreResponse.create({ header: { ...header(), error: { type: ErrorType.UNKNOWN, message: 'not found' } } }),
    ),
    unary(pdMethods.storeHeartbeat, () =>
      StoreHeartbeatResponse.create({
        header: { ...header(), error: { type: ErrorType.STORE_TOMBSTONE, message: 'removed' } },
      }),
    ),
    unary(pdMethods.allocID, ({ count }) => {
      if (pds.frozen.has(address)) return new Promise<never>(() => {})
      requireLeader(address)
      pds.idCalls++
      const given = pds.allocatesSingleIds ? 1 : Math.max(1, count)
      pds.nextId += given
      return AllocIDResponse.create({ header: header(), id: pds.nextId, count: pds.allocatesSingleIds ? 0 : given })
    }),
    streaming(pdMethods.tso, (stream) => {
      stream.onMessage((request) => {
        if (pds.frozen.has(address)) return
        if (address !== pds.leader) {
          stream.fail(new RpcStatusError(rpcStatus.unavailable, 'not leader'))
          return
        }
        pds.tsoRequests.push({ address, count: request.count })
        if (pds.onTso?.(address, request, () => stream.end())) return
        pds.logical += request.count
        stream.write({
          header: header(),
          count: request.count,
          timestamp: { physical: pds.physical, logical: pds.logical, suffixBits: 0 },
        })
      })
    }),
  ]
  const pds: ScriptedPds = {
    clock,
    rpc: inProcessRpc({ clock }, servers),
    clusterId: 7n,
    leader: addresses[0],
    views: new Map(),
    frozen: new Set(),
    reports: [],
    memberCalls: 0,
    reportStreams: [],
    tsoRequests: [],
    onTso: undefined,
    physical: 1000,
    logical: 0,
    allocatesSingleIds: false,
    nextId: 100,
    idCalls: 0,
    start(address) {
      running.set(address, servers.serve(address, methods(address)))
    },
    stop(address) {
      running.get(address)?.close()
    },
    client: (options = {}) =>
      new PdClient({ rpc: pds.rpc, clock, random: seededRandom(1) }, { endpoints: [addresses[1]], ...options }),
  }
  for (const address of addresses) pds.start(address)
  return pds
}

export const timestampAt = (logical: number) => composeTimestamp(1000, logical)
