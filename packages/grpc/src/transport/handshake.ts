import {
  type MessageCodec,
  type MethodDefinition,
  type RpcCall,
  RpcStatusError,
  rpcStatus,
  type StoreId,
} from '@stratakv/core'

/**
 * The sending store, the intended receiver, and their cluster. Stores exchange this before the first message. TiKV does
 * not implement the handshake RPC or send the handshake headers, so no Raft messages are ever exchanged with a TiKV
 * store, which would misinterpret them.
 */
export interface Handshake {
  readonly clusterId: bigint
  readonly from: StoreId
  readonly to: StoreId
}

const textCodec: MessageCodec<Handshake> = {
  encode: ({ clusterId, from, to }) => new TextEncoder().encode(`${clusterId} ${from} ${to}`),
  decode(bytes) {
    const parsed = /^(\d{1,20}) (\d{1,16}) (\d{1,16})$/.exec(new TextDecoder().decode(bytes))
    if (parsed === null) throw new RpcStatusError(rpcStatus.internal, 'malformed store handshake')
    return { clusterId: BigInt(parsed[1]!), from: Number(parsed[2]), to: Number(parsed[3]) }
  },
}

/** The StrataKV-specific handshake RPC, named `Introduce` on the wire. The response is the receiver's own handshake. */
export const handshakeMethod: MethodDefinition<Handshake, Handshake> = {
  path: '/stratakv.Stores/Introduce',
  kind: 'unary',
  request: textCodec,
  response: textCodec,
}

const clusterHeader = 'stratakv-cluster-id'
const fromHeader = 'stratakv-from-store'
const toHeader = 'stratakv-to-store'

/** Returns the request headers that identify the sender of a message stream. */
export function handshakeHeaders({ clusterId, from, to }: Handshake): Readonly<Record<string, string>> {
  return { [clusterHeader]: String(clusterId), [fromHeader]: String(from), [toHeader]: String(to) }
}

/**
 * Reads the handshake from the headers of an incoming stream.
 * @throws RpcStatusError FAILED_PRECONDITION if there is none, which means that the sender is not a StrataKV store
 */
export function readHandshake(call: RpcCall): Handshake {
  const [clusterId, from, to] = [clusterHeader, fromHeader, toHeader].map((name) => call.metadata(name) ?? '')
  if (![clusterId, from, to].every((text) => /^\d{1,20}$/.test(text!))) {
    throw new RpcStatusError(
      rpcStatus.failedPrecondition,
      "this StrataKV store only accepts Raft messages from other StrataKV stores: its snapshot and log formats differ from TiKV's",
    )
  }
  return { clusterId: BigInt(clusterId!), from: Number(from), to: Number(to) }
}

/**
 * Checks that the other store belongs to the same cluster and is addressing this store. @throws RpcStatusError
 * FAILED_PRECONDITION
 */
export function checkHandshake(
  local: { readonly clusterId: bigint; readonly storeId: StoreId },
  remote: Handshake,
): void {
  const reject = (reason: string): never => {
    throw new RpcStatusError(rpcStatus.failedPrecondition, reason)
  }
  if (remote.clusterId !== local.clusterId) {
    reject(
      `cluster ID mismatch: this store is in cluster ${local.clusterId}, but store ${remote.from} is in cluster ${remote.clusterId}`,
    )
  }
  if (remote.to !== local.storeId)
    reject(`store ID mismatch: expected store ${remote.to} at this address, but found store ${local.storeId}`)
  if (remote.from === local.storeId)
    reject(`duplicate store ID ${local.storeId}: one of the two stores is running on a copy of the other's data`)
}
