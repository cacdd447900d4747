/**
 * Sends Raft messages and snapshots between StrataKV stores over gRPC. Implements core's `Transport` with TiKV's own methods BatchRaft,
 * Raft and Snapshot. It does not talk to TiKV stores.
 *
 * @packageDocumentation
 * @example
 * const transport = new GrpcTransport({ rpc, clock, random, resolve }, { clusterId, storeId })
 * const server = await startRpcServer({ clock, methods: transport.methods, onUnexpectedError }, options)
 */

export { GrpcSetupError } from '../grpc-setup-error.ts'
export { checkStoreIsStopped, isStoreRunning } from './duplicate-store.ts'
export { GrpcTransport, type GrpcTransportDeps, type GrpcTransportOptions } from './grpc-transport.ts'
export { StoreProber, type StoreProberDeps } from './store-prober.ts'
