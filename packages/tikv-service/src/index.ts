/**
 * TiKV's gRPC services for a store: KV commands, CDC, resolved timestamps and deadlock detection.
 *
 * @packageDocumentation
 */

export {
  type CdcService,
  type CdcServiceDeps,
  type CdcServiceOptions,
  openCdcService,
} from './change-data/cdc-service.ts'
export type { AnyCommand, Command } from './commands.ts'
export {
  type LockManager,
  type LockManagerDeps,
  type LockManagerOptions,
  openLockManager,
  type RecentDeadlock,
} from './lock-manager.ts'
export { optionalCommandNames } from './optional-commands.ts'
export type { ReadIndex } from './read-index.ts'
export { readContext, requestContext } from './request-context.ts'
export { RequestError } from './request-error.ts'
export { RequestForwarder, type RequestForwarderDeps } from './request-forwarder.ts'
export { ResolvedTsManager, type ResolvedTsManagerDeps } from './resolved-ts-manager.ts'
export { type SlowCommand, SlowCommandLog } from './slow-command-log.ts'
export type { SplitRegion } from './split-region.ts'
export {
  type TikvServiceDeps,
  type TikvServiceOptions,
  tikvService,
} from './tikv-service.ts'
