import {
  type MaybePromise,
  type MethodDefinition,
  type Rpc,
  type RpcCall,
  RpcStatusError,
  rpcStatus,
} from '@stratakv/core'
import { etcdKvMethods } from '@stratakv/proto'
import { addressOfMember } from '../member/member-info.ts'
import type { PlacementDriverMember } from '../member/placement-driver-member.ts'

const forwardedPaths: ReadonlySet<string> = new Set(Object.values(etcdKvMethods).map(({ path }) => path))

/**
 * The header that marks a call as forwarded. Its value is the name of the forwarding member. PD uses the same header
 * for HTTP requests.
 */
const forwarderHeader = 'pd-redirector'

/** Timeout of a forwarded call. It is longer than etcd's own request timeout of 7 s. */
const timeoutMs = 10_000

/**
 * True for the RPCs that followers forward to the leader: the etcd KV RPCs. etcd serves them on every member, so its
 * clients do not look for the leader.
 */
export function isForwarded({ path }: Pick<MethodDefinition<unknown, unknown>, 'path'>): boolean {
  return forwardedPaths.has(path)
}

/**
 * Forwards a call to the leader. A call is forwarded at most once: if the receiver is not the leader either, it rejects
 * the call.
 * @throws RpcStatusError UNAVAILABLE if there is no leader, or the leader's error
 */
export function forwardToLeader<Req, Res>(
  { leader, self }: PlacementDriverMember,
  rpc: Rpc,
  method: MethodDefinition<Req, Res>,
  request: Req,
  call: RpcCall,
): MaybePromise<Res> {
  if (leader === undefined || leader.id === self.id || call.metadata(forwarderHeader) !== undefined) {
    throw new RpcStatusError(rpcStatus.unavailable, 'not leader')
  }
  const metadata = { [forwarderHeader]: self.name }
  return rpc.unary(addressOfMember(leader), method, request, { metadata, signal: call.signal, timeoutMs })
}
