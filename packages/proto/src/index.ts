/**
 * @packageDocumentation
 * The gRPC services of TiKV, PD and a subset of etcd as tables of method definitions, and conversions between their
 * messages and the types of `@stratakv/core`. The messages are plain objects. Each protobuf package has its own import:
 * `@stratakv/proto/kvrpcpb`, `/pdpb`, `/metapb`, `/errorpb`, `/tikvpb`, `/raft-serverpb` and so on.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { GetRequest } from '@stratakv/proto/kvrpcpb'
 *
 * const request = GetRequest.create({ key: Buffer.from('city'), version: 5n })
 * assert.equal(GetRequest.decode(GetRequest.encode(request)).version, 5n)
 * ```
 */

export { type CommandName, commandNames, type RequestOf, type ResponseOf, readCommandNames } from './commands.ts'
export {
  type DecodeErrorReason,
  maxNestingDepth,
  ProtoDecodeError,
} from './errors.ts'
export {
  changeDataMethods,
  deadlockMethods,
  etcdClusterMethods,
  etcdKvMethods,
  etcdLeaseMethods,
  etcdMaintenanceMethods,
  etcdWatchMethods,
  healthMethods,
  keyspaceMethods,
  metaStorageMethods,
  namespaceMethods,
  pdMethods,
  tikvMethods,
  versionedKvMethods,
} from './gen/methods.ts'
export type { MessageDefinition } from './message-definition.ts'
export { ProtoError } from './proto-error.ts'
export { peerFromMessage, peerToMessage, regionFromMessage, regionToMessage } from './region-message.ts'
export { storeFromMessage, storeToMessage } from './store-message.ts'
