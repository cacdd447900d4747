/**
 * TiKV's gRPC services for a store: KV commands, CDC, resolved timestamps and deadlock detection.
 *
 * @packageDocumentation
 */

export type { AnyCommand, Command } from './commands.ts'
export { optionalCommandNames } from './optional-commands.ts'
export type { ReadIndex } from './read-index.ts'
export { readContext, requestContext } from './request-context.ts'
export { RequestError } from './request-error.ts'
export { RequestForwarder, type RequestForwarderDeps } from './request-forwarder.ts'
export type { DecideTxn } from './resolve-region-locks.ts'
export { type SlowCommand, SlowCommandLog } from './slow-command-log.ts'
export type { SplitRegion } from './split-region.ts'
export {
  type TikvServiceDeps,
  type TikvServiceOptions,
  tikvService,
} from './tikv-service.ts'
