import {
  type Clock,
  type Instant,
  type MaybePromise,
  type MethodDefinition,
  type Rpc,
  type RpcCall,
  RpcStatusError,
  type RpcStream,
  rpcStatus,
  sleep,
} from '@stratakv/core'
import { etcdKvMethods, etcdLeaseMethods, etcdWatchMethods } from '@stratakv/proto'
import { addressOfMember, type MemberInfo } from '../member/member-info.ts'
import type { PlacementDriverMember } from '../member/placement-driver-member.ts'
import { notExecutedMessage } from './etcd-call.ts'

const pathsOf = (methods: readonly { readonly path: string }[]) => new Set(methods.map(({ path }) => path))
const forwardedPaths = pathsOf([etcdKvMethods, etcdLeaseMethods, etcdWatchMethods].flatMap(Object.values))
const readOnlyPaths = pathsOf([etcdKvMethods.range, etcdLeaseMethods.leaseTimeToLive, etcdLeaseMethods.leaseLeases])

/**
 * The header that marks a call as forwarded. Its value is the name of the forwarding member. PD uses the same header
 * for HTTP requests.
 */
const forwarderHeader = 'pd-redirector'

/** Timeout of a unary call, including the wait for a leader. It is the same as etcd's. */
const timeoutMs = 7000
const retryIntervalMs = 50
/** Calls that require a leader fail once there has been none for this long. It allows for an ordinary election. */
const maxLeaderlessMs = 3000
/**
 * Maximum number of streams that a member forwards. It is half of the default number of concurrent calls per
 * connection, so that streams cannot block the unary calls.
 */
const maxStreamCount = 512

/**
 * True for the RPCs that followers forward to the leader: etcd's KV, Lease and Watch services. etcd serves them on
 * every member, so its clients do not look for the leader.
 */
export function isForwarded({ path }: Pick<MethodDefinition<unknown, unknown>, 'path'>): boolean {
  return forwardedPaths.has(path)
}

const unavailable = (message: string, cause?: unknown) => new RpcStatusError(rpcStatus.unavailable, message, { cause })

/**
 * Routes etcd calls to the leader. A call is forwarded at most once: if the receiver is not the leader either, it
 * rejects the call.
 */
export class EtcdForwarder {
  readonly #member: PlacementDriverMember
  readonly #deps: { readonly clock: Clock; readonly rpc: Rpc }
  readonly #streams = new Set<{ readonly leader: MemberInfo; cancel(): void }>()
  #leaderlessSince: Instant | undefined

  constructor(member: PlacementDriverMember, deps: { readonly clock: Clock; readonly rpc: Rpc }) {
    this.#member = member
    this.#deps = deps
    const onChange = () => {
      const { leader } = member
      this.#leaderlessSince = leader === undefined ? (this.#leaderlessSince ?? deps.clock.now()) : undefined
      // The old leader may be unreachable and never end its streams.
      for (const stream of this.#streams) if (stream.leader.id !== leader?.id) stream.cancel()
    }
    member.subscribe(onChange)
    onChange()
  }

  /**
   * Runs a call on the leader. It waits for an election to end, because etcd's clients do not retry writes. A write is
   * sent again only if it has certainly had no effect.
   * @param runLocally runs the call while this member is the leader
   * @throws RpcStatusError UNAVAILABLE if there is no leader or the outcome is unknown, or the leader's error
   */
  async unary<Req, Res>(
    method: MethodDefinition<Req, Res>,
    request: Req,
    call: RpcCall,
    runLocally: () => MaybePromise<Res>,
  ): Promise<Res> {
    const { clock, rpc } = this.#deps
    const deadline = clock.now() + timeoutMs
    if (call.metadata(forwarderHeader) !== undefined) {
      if (this.#member.current === undefined) throw unavailable(notExecutedMessage)
      return runLocally()
    }

    while (clock.now() < deadline && !call.signal.aborted) {
      this.#checkRequiredLeader(call)
      const leader = this.#remoteLeader
      try {
        if (this.#member.current !== undefined) return await runLocally()
        if (leader !== undefined) {
          const options = { ...this.#callOptions, signal: call.signal, timeoutMs: deadline - clock.now() }
          return await rpc.unary(addressOfMember(leader), method, request, options)
        }
      } catch (error) {
        if (!(error instanceof RpcStatusError)) throw error
        if (error.status === rpcStatus.deadlineExceeded) break
        const isRetryable = readOnlyPaths.has(method.path) || wasNotExecuted(error)
        if (error.status !== rpcStatus.unavailable || !isRetryable) throw error
      }
      await sleep(clock, retryIntervalMs)
    }
    throw unavailable('etcdserver: request timed out')
  }

  /**
   * Connects a stream to the leader, with backpressure in both directions. The stream fails with UNAVAILABLE when the
   * leader changes; etcd's clients then open a new one, and resume their watches after the last revision received.
   * @throws RpcStatusError UNAVAILABLE if there is no leader
   */
  stream<Req, Res>(method: MethodDefinition<Req, Res>, client: RpcStream<Req, Res>): void {
    this.#checkRequiredLeader(client)
    const leader = this.#remoteLeader
    if (leader === undefined || client.metadata(forwarderHeader) !== undefined) throw unavailable('not leader')
    if (this.#streams.size >= maxStreamCount)
      throw unavailable(`this member already forwards ${maxStreamCount} streams: connect to another member`)

    const upstream = this.#deps.rpc.stream(addressOfMember(leader), method, {
      ...this.#callOptions,
      signal: client.signal,
    })
    const forwarded = { leader, cancel: () => upstream.cancel() }
    this.#streams.add(forwarded)

    client.onMessage((request) => {
      if (!upstream.write(request)) client.pause()
    })
    upstream.onDrain(() => client.resume())
    client.onHalfClose(() => upstream.halfClose())

    upstream.onMessage((response) => {
      if (!client.write(response)) upstream.pause()
    })
    client.onDrain(() => upstream.resume())
    upstream.onEnd((error) => {
      this.#streams.delete(forwarded)
      if (error === undefined) client.end()
      // Clients would not reconnect after CANCELLED.
      else client.fail(error.status === rpcStatus.cancelled ? unavailable('not leader', error) : error)
    })
  }

  get #remoteLeader(): MemberInfo | undefined {
    const { leader, self } = this.#member
    return leader?.id === self.id ? undefined : leader
  }

  get #callOptions() {
    return { metadata: { [forwarderHeader]: this.#member.self.name }, skipBackoff: true }
  }

  /** Implements the Go client's `WithRequireLeader`, which lets a program leave a partitioned member. */
  #checkRequiredLeader(call: RpcCall): void {
    if (this.#leaderlessSince === undefined || call.metadata('hasleader') !== 'true') return
    if (this.#deps.clock.now() - this.#leaderlessSince >= maxLeaderlessMs) throw unavailable('etcdserver: no leader')
  }
}

function wasNotExecuted({ message, cause }: RpcStatusError): boolean {
  return message === notExecutedMessage || (cause as { code?: unknown } | undefined)?.code === 'ECONNREFUSED'
}
