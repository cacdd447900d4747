/**
 * A gRPC server that shares its port with HTTP/1.1 and serves the `MethodBinding`s of `@stratakv/core`. Its only
 * built-in service is the health check. The client is in `@stratakv/grpc/channel`.
 *
 * @packageDocumentation
 * @example
 * const methods = [unary(method, (request) => response), ...healthService()]
 * const server = await startRpcServer({ clock, methods, onUnexpectedError: console.error }, { host, port: 0, maxReceiveBytes, maxConcurrentStreams })
 * await server.close(500)
 */

export { GrpcSetupError } from './grpc-setup-error.ts'
export { healthService } from './health-service.ts'
export { type AwaitPlacementDriverDeps, awaitPlacementDriver, PdConnection } from './pd-connection.ts'
export { PdErrorLog } from './pd-error-log.ts'
export { type RpcServer, type RpcServerDeps, type RpcServerOptions, startRpcServer } from './rpc-server.ts'
export type { UnexpectedErrorHandler } from './server-call.ts'
export {
  SecurityFilesError,
  ServerSecurity,
  type ServerSecurityDeps,
  type ServerSecurityOptions,
} from './server-security.ts'
export type { UnreadResponsesOptions } from './unread-responses.ts'
