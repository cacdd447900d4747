import {
  type MaybePromise,
  type MethodBinding,
  type Rpc,
  type RpcCall,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  type StreamHandler,
  streaming,
  unary,
} from '@stratakv/core'
import { etcdClusterMethods, pdMethods } from '@stratakv/proto'
import { Member as EtcdMember, MemberListResponse } from '@stratakv/proto/etcdserverpb'
import { GetClusterInfoResponse, GetMembersResponse, Member, ServiceMode } from '@stratakv/proto/pdpb'
import type { MemberInfo } from '../member/member-info.ts'
import type { PlacementDriverMember } from '../member/placement-driver-member.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { EtcdForwarder, isForwarded } from './etcd-forwarding.ts'
import { notLeaderError } from './pd-call.ts'
import { type PdServicesDeps, pdBindings } from './services.ts'

export interface MemberServicesDeps extends PdServicesDeps {
  /**
   * Transport for forwarding etcd calls to the leader. It should not share its connections with the member's Raft
   * messages, which slow watchers could otherwise delay.
   */
  readonly rpc: Rpc
}

/**
 * All RPCs served at one member's address: those of `pdServices`, plus the internal member-to-member RPCs.
 *
 * Every member reports who the leader is. Everything else is served only by the leader. Followers forward etcd
 * requests to the leader and reject the rest with UNAVAILABLE and the message `not leader`, which makes clients
 * rediscover the leader. Open streams fail in the same way when the leader steps down.
 *
 * If the leader's lease expires, unary calls and TSO requests wait for its renewal, and open streams stay open. They fail
 * two election timeouts after the last renewal. Etcd keep-alives, and new streams other than Tso, fail at once.
 */
export function memberServices(member: PlacementDriverMember, deps: MemberServicesDeps): MethodBinding[] {
  const dispatcher = new LeaderDispatcher(member, deps)
  const localBindings = [getMembers(member), getClusterInfo(member), memberList(member)]
  const localPaths = new Set(localBindings.map(({ method }) => method.path))
  // The list of methods does not depend on the PD instance, so a placeholder is enough.
  const leaderOnly = pdBindings(placeholderPd, deps).filter(({ method }) => !localPaths.has(method.path))
  return [...member.methods, ...localBindings, ...leaderOnly.map((binding) => dispatcher.bind(binding))]
}

/** Placeholder used only to enumerate the methods. The handlers created with it are never called. */
const placeholderPd: EmbeddedPlacementDriver = new Proxy({} as EmbeddedPlacementDriver, {
  get: () => placeholderPd,
})

/** Dispatches calls to the PD instance of the current leader term. The handlers are recreated for each term. */
class LeaderDispatcher {
  readonly #member: PlacementDriverMember
  readonly #deps: MemberServicesDeps
  readonly #forwarder: EtcdForwarder
  readonly #streams = new Set<LeaderStream>()
  #driver: EmbeddedPlacementDriver | undefined
  #bindings = new Map<string, MethodBinding>()

  constructor(member: PlacementDriverMember, deps: MemberServicesDeps) {
    this.#member = member
    this.#deps = deps
    this.#forwarder = new EtcdForwarder(member, deps)
    member.subscribe(() => {
      const driver = servingDriver(member)
      for (const stream of this.#streams) if (stream.driver !== driver) stream.failNotLeader()
    })
  }

  bind({ style, method }: MethodBinding): MethodBinding {
    if (style === 'unary') {
      const runLocally = (request: unknown, call: RpcCall): MaybePromise<unknown> => {
        const { current } = this.#member
        const lapse = current === undefined ? this.#member.leaseLapse : undefined
        if (lapse !== undefined) {
          return lapse.ended.then(() => {
            if (call.signal.aborted) throw new RpcStatusError(rpcStatus.cancelled, 'the call was cancelled')
            return runLocally(request, call)
          })
        }
        const { binding } = this.#findBinding(method.path, current)
        return (binding as MethodBinding & { style: 'unary' }).handle(request, call)
      }
      if (!isForwarded(method)) return unary(method, runLocally)
      return unary(method, (request, call) =>
        this.#forwarder.unary(method, request, call, () => runLocally(request, call)),
      )
    }
    return streaming(method, (stream) => {
      try {
        if (this.#member.current === undefined && isForwarded(method)) return this.#forwarder.stream(method, stream)
        // Only a Tso stream may open without the lease, because each of its requests checks it.
        const isTso = method.path === pdMethods.tso.path
        const { binding, driver } = this.#findBinding(
          method.path,
          isTso ? servingDriver(this.#member) : this.#member.current,
        )
        const leaderStream = new LeaderStream(stream, driver, () => this.#streams.delete(leaderStream))
        this.#streams.add(leaderStream)
        ;(binding.handle as StreamHandler<unknown, unknown>)(leaderStream)
      } catch (error) {
        if (!(error instanceof RpcStatusError)) throw error
        stream.fail(error)
      }
    })
  }

  /** @throws RpcStatusError */
  #findBinding(
    path: string,
    driver: EmbeddedPlacementDriver | undefined,
  ): { readonly binding: MethodBinding; readonly driver: EmbeddedPlacementDriver } {
    if (driver === undefined) throw notLeaderError()
    if (driver !== this.#driver) {
      const { clock, telemetry } = this.#deps
      const bindings = pdBindings(driver, { clock, telemetry, leaseLapse: () => this.#member.leaseLapse })
      this.#driver = driver
      this.#bindings = new Map(bindings.map((binding) => [binding.method.path, binding]))
    }
    return { binding: this.#bindings.get(path)!, driver }
  }
}

/** The PD instance that serves now, or that is expected to serve again once its lease is renewed. */
function servingDriver(member: PlacementDriverMember): EmbeddedPlacementDriver | undefined {
  return member.current ?? member.leaseLapse?.driver
}

/** A stream that fails when its PD instance loses leadership. To the handler, this looks like a client cancellation. */
class LeaderStream implements RpcStream<unknown, unknown> {
  readonly driver: EmbeddedPlacementDriver
  readonly retainMessage?: () => () => void
  readonly #inner: RpcStream<unknown, unknown>
  readonly #abort = new AbortController()
  readonly #unregister: () => void
  #isClosed = false

  constructor(inner: RpcStream<unknown, unknown>, driver: EmbeddedPlacementDriver, unregister: () => void) {
    this.driver = driver
    if (inner.retainMessage) this.retainMessage = inner.retainMessage.bind(inner)
    this.#inner = inner
    this.#unregister = unregister
    inner.signal.addEventListener('abort', () => this.#cancelHandler())
  }

  get signal(): AbortSignal {
    return this.#abort.signal
  }

  get peer(): string {
    return this.#inner.peer
  }

  metadata(name: string): string | undefined {
    return this.#inner.metadata(name)
  }

  onMessage(receive: (message: unknown) => void): void {
    this.#inner.onMessage((message) => {
      if (!this.#isClosed) receive(message)
    })
  }

  onHalfClose(notify: () => void): void {
    this.#inner.onHalfClose(() => {
      if (!this.#isClosed) notify()
    })
  }

  onDrain(notify: () => void): void {
    this.#inner.onDrain(() => {
      if (!this.#isClosed) notify()
    })
  }

  write(message: unknown): boolean {
    return this.#isClosed || this.#inner.write(message)
  }

  pause(): void {
    this.#inner.pause()
  }

  resume(): void {
    this.#inner.resume()
  }

  end(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#unregister()
    this.#inner.end()
  }

  fail(error: RpcStatusError): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#unregister()
    this.#inner.fail(error)
  }

  failNotLeader(): void {
    if (this.#isClosed) return
    this.#cancelHandler()
    this.#inner.fail(notLeaderError())
  }

  #cancelHandler(): void {
    this.#isClosed = true
    this.#unregister()
    this.#abort.abort()
  }
}

function getMembers(member: PlacementDriverMember): MethodBinding {
  return unary(pdMethods.getMembers, () => {
    const { members, leader, clusterId, self } = member
    // Do not advertise this member as the leader before it starts serving or after it has lost its lease: it would
    // reject the clients' requests.
    const isServing = leader !== undefined && (leader.id !== self.id || servingDriver(member) !== undefined)
    const servingLeader = isServing ? pdMember(leader) : undefined
    // This must fail the call: PD 6.1's Go client ignores an error in the header, and would adopt the cluster ID 0.
    if (clusterId === undefined)
      throw new RpcStatusError(rpcStatus.unavailable, 'this member has not joined a cluster yet')
    return GetMembersResponse.create({
      header: { clusterId, error: undefined },
      members: members.map(pdMember),
      leader: servingLeader,
      etcdLeader: servingLeader,
    })
  })
}

function getClusterInfo(member: PlacementDriverMember): MethodBinding {
  return unary(pdMethods.getClusterInfo, () =>
    GetClusterInfoResponse.create({
      header: { clusterId: member.clusterId ?? 0n, error: undefined },
      serviceModes: [ServiceMode.PD_SVC_MODE],
    }),
  )
}

function memberList(member: PlacementDriverMember): MethodBinding {
  return unary(etcdClusterMethods.memberList, () => {
    const { members, clusterId, self } = member
    return MemberListResponse.create({
      header: { clusterId: clusterId ?? 0n, memberId: BigInt(self.id), revision: 0, raftTerm: 0 },
      members: members.map(({ id, name, clientUrls }) =>
        EtcdMember.create({ id: BigInt(id), name, clientURLs: [...clientUrls] }),
      ),
    })
  })
}

function pdMember({ id, name, clientUrls }: MemberInfo): Member {
  return Member.create({ name, memberId: BigInt(id), clientUrls: [...clientUrls] })
}
