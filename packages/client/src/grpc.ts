/**
 * Connects the client to a cluster over gRPC.
 *
 * @packageDocumentation
 */
import {
  type Clock,
  type ClusterId,
  InvalidArgumentError,
  type KeyspaceInfo,
  noTelemetry,
  systemClock,
  systemRandom,
  type Telemetry,
} from '@stratakv/core'
import { checkArgument, copyOptions, is } from '@stratakv/core/internal'
import { type GrpcRpcDeps, type GrpcRpcOptions, grpcRpc, validGrpcRpcOptions } from '@stratakv/grpc/channel'
import { PdClient, validEndpoints } from '@stratakv/grpc/pd-client'
import { type ClientOptions, clientOptionsShape, createClient, type TikvClient } from './client.ts'
import { withOrigin } from './client-origin.ts'
import { findKeyspace } from './keyspace/find-keyspace.ts'

export { PdUnavailableError } from '@stratakv/grpc/pd-client'
export type { GrpcRpcOptions }

/** The cluster and keyspace to connect to, and the settings of the client. */
export interface ConnectOptions extends Omit<ClientOptions, 'keyspace'> {
  /**
   * `host:port` of one or more PD members. The client queries these members to discover the other members and the
   * stores.
   */
  readonly pd: readonly string[]
  /** Name of the keyspace to use, e.g. `DEFAULT`. Setting it selects API V2. Omit it for V1 and V1TTL clusters. */
  readonly keyspace?: string | undefined
  /** Receives metrics and spans. By default, nothing is recorded. */
  readonly telemetry?: Telemetry
  /** Options for the connections to PD and the stores. */
  readonly grpc?: GrpcRpcOptions
  /** Default: the system's. @internal */
  readonly clock?: Clock
  /** Opens the connections, whatever their address. Default: TCP. @internal */
  readonly openSocket?: GrpcRpcDeps['openSocket']
}

const validOptions = is.options<ConnectOptions>({
  ...clientOptionsShape,
  pd: validEndpoints,
  keyspace: is.nonEmptyString,
  telemetry: is.telemetry,
  grpc: validGrpcRpcOptions,
  clock: is.clock,
  openSocket: is.function,
})

/**
 * Connects to the cluster with these PD endpoints. The connections keep the process alive until the client is closed.
 *
 * @throws InvalidArgumentError, PdUnavailableError if no endpoint responds (immediately if all refuse the
 * connection), KeyspaceNotFoundError, KeyspaceNotEnabledError. No connection is left open on failure.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { connect } from '@stratakv/client/grpc'
 * import { StorageNode } from '@stratakv/server'
 *
 * await using node = await StorageNode.open({
 *   config: {
 *     'storage.engine': 'memory',
 *     'server.addr': '127.0.0.1:0',
 *     'embedded-pd.addr': '127.0.0.1:0',
 *   },
 * })
 * const { pd } = await node.serve()
 *
 * // Omit `keyspace` for an API V1 cluster.
 * await using client = await connect({ pd: [pd!], keyspace: 'DEFAULT' })
 * await client.raw.put('city', 'Ulm')
 * assert.equal(new TextDecoder().decode(await client.raw.get('city')), 'Ulm')
 * ```
 */
export async function connect(options: ConnectOptions): Promise<TikvClient> {
  checkArgument('options', options, validOptions)
  checkArgument('options.pd', options?.pd, validEndpoints)
  const {
    pd,
    grpc,
    keyspace: keyspaceName,
    telemetry = noTelemetry(),
    clock = systemClock(),
    openSocket,
    ...clientOptions
  } = copyOptions(options)
  checkEndpoints(pd, grpc?.security !== undefined)

  const random = systemRandom()
  const rpc = grpcRpc({ clock, random, openSocket }, grpc)
  const placementDriver = new PdClient({ rpc, clock, random }, { endpoints: pd, failFast: true })
  const disconnect = async () => {
    placementDriver.close()
    await rpc.close()
  }

  let keyspace: KeyspaceInfo | undefined
  let clusterId: ClusterId
  try {
    clusterId = await placementDriver.clusterId()
    if (keyspaceName !== undefined) keyspace = await findKeyspace(placementDriver, keyspaceName)
  } catch (error) {
    await disconnect()
    throw error
  }

  const client = createClient(
    { rpc, placementDriver, clusterId, clock, random, telemetry },
    { ...clientOptions, keyspace },
  )
  let closing: Promise<void> | undefined
  const close = () => {
    closing ??= client.close().finally(disconnect)
    return closing
  }
  const origin = { cluster: { endpoints: pd, security: grpc?.security }, keyspace: keyspaceName }
  return withOrigin({ ...client, close, [Symbol.asyncDispose]: close }, () => origin)
}

function checkEndpoints(endpoints: readonly string[], usesTls: boolean): void {
  for (const [index, endpoint] of endpoints.entries()) {
    const [, scheme, address] = /^(?:(https?):\/\/)?([^/\s]+:\d+)(?:\/.*)?$/.exec(endpoint) ?? []
    const argument = `options.pd[${index}]`
    if (address === undefined || !URL.canParse(`http://${address}`)) {
      throw new InvalidArgumentError(argument, `must be a single host:port address, got ${JSON.stringify(endpoint)}`)
    }
    if (scheme === 'https' && !usesTls) {
      throw new InvalidArgumentError(argument, 'has the scheme https, but TLS is off; set options.grpc.security')
    }
  }
}
