import type { Logger, MethodBinding } from '@stratakv/core'
import { isError, limitReporter } from '@stratakv/core/internal'
import {
  GrpcSetupError,
  type RpcServer,
  type ServerSecurity,
  startRpcServer,
  type UnexpectedErrorHandler,
} from '@stratakv/grpc'
import { createHttpListener } from '@stratakv/grpc/http-listener'
import { HttpAuthorizer } from '@stratakv/grpc/internal'
import { parseAddress } from '../config/addresses.ts'
import { ConfigError } from '../config/config-error.ts'
import { isTlsEnabled, openServerSecurity, warnIfUnprotected } from '../config/security.ts'
import { type HttpPort, portAccessPolicy, reachableAddress } from '../http/port-access.ts'
import { fileDescriptorLimit } from './descriptor-limit.ts'
import type { DisposalStack } from './disposal-stack.ts'
import type { NodeRuntime } from './runtime.ts'

/** Logs errors that no handler mapped to a response. Each is a bug, so the stack is logged too. */
export function createUnexpectedErrorLogger(logger: Logger): UnexpectedErrorHandler {
  return (path, error) => {
    logger.error(`${path} failed unexpectedly`, {
      error: isError(error) ? (error.stack ?? error.message) : String(error),
    })
  }
}

const listenKeys = {
  store: 'server.addr',
  pd: 'embedded-pd.addr',
  peer: 'embedded-pd.peer-addr',
  status: 'server.status-addr',
} as const

/** Grace period for in-flight requests when a port closes. Idle connections and streams are closed immediately. */
const closeGracePeriodMs = 500
/** The same for an embedded database, whose calls are retried on the next owner. */
const socketGracePeriodMs = 100

/** Opens the ports of a node, with its TLS settings, limits and HTTP routes. */
export class Ports {
  readonly #runtime: NodeRuntime
  #security: Promise<ServerSecurity | undefined> | undefined

  constructor(runtime: NodeRuntime) {
    this.#runtime = runtime
  }

  /** Applies the `portMethod` interceptors. `listen` does not, because a custom listener needs them too. */
  intercept(methods: readonly MethodBinding[]): MethodBinding[] {
    return methods.map((method) => this.#runtime.modules.intercept('portMethod', method))
  }

  /**
   * Listens at the configured address until `stack` is disposed.
   *
   * @returns `host:port`, with the bound port, which differs from the configured one if that is 0
   * @throws SERVER_ADDRESS_IN_USE, GRPC_LISTEN, SecurityFilesError, ConfigValueError
   */
  async listen(
    port: keyof typeof listenKeys,
    methods: readonly MethodBinding[],
    stack: DisposalStack,
  ): Promise<string> {
    const { context, modules, token } = this.#runtime
    const { clock, logger } = context
    const config = context.config.current
    const key = listenKeys[port]
    this.#security ??= openServerSecurity(config, context)
    const security = await this.#security

    const onUnexpectedError = createUnexpectedErrorLogger(logger)
    const isHttp = port === 'pd' || port === 'status'
    const authorizer = isHttp && new HttpAuthorizer({ token, clock, security }, portAccessPolicy(config, port))
    const http = isHttp &&
      authorizer && {
        http1: createHttpListener({
          router: () => modules.router(port),
          authorize: (request, access) => authorizer.authorize(request, access),
          callerOf: (request) => authorizer.callerOf(request),
          onUnexpectedError,
        }),
        http1AllowsUnauthenticated: port === 'status',
      }

    const server = await startRpcServer(
      { clock, methods, security, onUnexpectedError, onCallFailed: limitReporter(context), ...http },
      {
        ...parseAddress(config[key])!,
        ...this.#limits(),
        // A node has up to three ports, and each gets a quarter of the file descriptor limit. The rest is reserved for
        // files, because a store that cannot open its Raft log must stop.
        maxConnectionCount: Math.floor(fileDescriptorLimit() / 4),
      },
    ).catch((cause: unknown) => {
      throw cause instanceof GrpcSetupError && cause.code === 'GRPC_ADDRESS_IN_USE'
        ? new ConfigError(
            'SERVER_ADDRESS_IN_USE',
            `${config[key]} is in use by another process: stop it, or set ${key} to another address`,
            { cause },
          )
        : cause
    })

    stack.defer(() => server.close(port === 'status' ? 0 : closeGracePeriodMs))
    stack.defer(context.memory.track(() => server.memoryUsage()))
    warnIfUnprotected(config, key, logger)
    return `${config[key].slice(0, config[key].lastIndexOf(':'))}:${server.port}`
  }

  /** Starts the server for the other processes of an embedded database. It runs until `stack` is disposed. */
  async serveSockets(methods: readonly MethodBinding[], stack: DisposalStack): Promise<RpcServer> {
    const { context, modules } = this.#runtime
    const onUnexpectedError = createUnexpectedErrorLogger(context.logger)
    // Whoever can connect could also write to the files.
    const authorize = async () => undefined
    const http1 = createHttpListener({ router: () => modules.router('pd'), authorize, onUnexpectedError })
    const deps = { clock: context.clock, methods, http1, onUnexpectedError, onCallFailed: limitReporter(context) }
    const server = await startRpcServer(deps, { host: '', port: undefined, ...this.#limits() })
    stack.defer(() => server.close(socketGracePeriodMs))
    return server
  }

  #limits() {
    const { context, responseQuota } = this.#runtime
    return {
      unreadResponses: { total: responseQuota, maxConnectionBytes: responseQuota.limitBytes / 4 },
      maxReceiveBytes: context.config.current['server.grpc-receive-size-max'],
      maxConcurrentStreams: context.config.current['server.grpc-concurrent-stream'],
    }
  }

  /** The base URL at which clients reach an HTTP port. @param address what `listen` returned */
  url(port: HttpPort, address: string): string {
    const config = this.#runtime.context.config.current
    return `${isTlsEnabled(config) ? 'https' : 'http'}://${reachableAddress(config, port, address)}`
  }
}
