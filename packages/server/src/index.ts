/**
 * Runs a StrataKV node inside your application: a store with its engine, Raft log and transactions, and by default PD.
 * Clients reach it through TiKV's and PD's own protocols, or call it in the same process without a socket.
 *
 * This package is the runtime: the configuration, the data directory, the default parts and the lifecycle of modules.
 * The storage logic is in lower-level packages. The status server and the dashboard are modules in other packages.
 *
 * @packageDocumentation
 * @example
 * ```ts
 * import { StorageNode } from '@stratakv/server'
 *
 * const node = await StorageNode.open({ dataDir: './data' })
 * await node.raw.put('city', 'Ulm')
 * // `await node.serve()` would open the ports for TiKV's clients.
 * await node.close()
 * ```
 */

export { DiskHangError, InvalidArgumentError } from '@stratakv/core'
export { GrpcSetupError, SecurityFilesError } from '@stratakv/grpc'
export { MemberError } from '@stratakv/pd-server'
export { RaftstoreError, StoreRemovedError } from '@stratakv/raftstore'
export { CompositionError } from './config/composition-error.ts'
export { ConfigError } from './config/config-error.ts'
export type { CheckedConfig, ConfigSchema, KeyDescription, UnknownKey } from './config/config-schema.ts'
export { ConfigValueError, ConfigValuesError } from './config/errors.ts'
export type { FlowPolicyName } from './config/flow-keys.ts'
export type { ConfigKey, ConfigKeys, ConfigValues } from './config/key-types.ts'
// biome-ignore lint/performance/noReExportAll: a namespace keeps generic names such as `path` and `size` apart
export * as keyTypes from './config/key-types.ts'
export type { Config, ConfigInput, IoBackend } from './config/keys.ts'
export type { LiveConfig } from './config/live-config.ts'
export type {
  CommandCall,
  CommandHandler,
  CommandInterceptor,
  CommandInterceptors,
  CommandRequest,
  CustomCommandCall,
  CustomCommandHandler,
  OptionalCommandName,
  OptionalCommands,
} from './contracts/commands.ts'
export type { DataChange, KeyWrite, RangeDeletion } from './contracts/data-changes.ts'
export {
  type ClusterAuth,
  type DestroyRange,
  defineModule,
  type Interceptors,
  type Module,
  type ModuleContext,
  type ModuleRoute,
  type NodeContext,
  type PortUrls,
  type SafeTsLookup,
  type StoreStatsSource,
  type WatchLookup,
} from './contracts/module.ts'
export type { EmbeddedClientApi, RangeScanOptions, Store } from './contracts/store.ts'
export { DataDirectoryError } from './data-directory/data-directory-error.ts'
export { DataDirectoryInUseError } from './data-directory/errors.ts'
export type { HttpPort } from './http/port-access.ts'
export { cdc } from './modules/cdc.ts'
export { configSchema, defaultModules } from './modules/default-modules.ts'
export { drainWatcher } from './modules/drain-watcher.ts'
export { gc } from './modules/gc.ts'
export { resolvedTs } from './modules/resolved-ts.ts'
export type { Endpoints } from './node/assemble-node.ts'
export { PlacementDriverNode, type PlacementDriverNodeOptions } from './node/placement-driver-node.ts'
export { StorageNode, type StorageNodeOptions } from './node/storage-node.ts'
export type { Implementation } from './parts/implementations.ts'
export type { BaseContext, DirectoryContext, EventLoop, PartFactory, Parts } from './parts/parts.ts'
export type { NodeOptions } from './runtime/runtime.ts'
export { productVersion } from './runtime/version.ts'
