/**
 * PD's gRPC services and HTTP API. They can be bound to any server; nothing here opens a socket.
 *
 * @packageDocumentation
 */
export { updateClusterMetrics } from './cluster-metrics.ts'
export { pdHttp } from './http.ts'
export { type MemberHttpDeps, memberHttp } from './member-http.ts'
export { type MemberServicesDeps, memberServices } from './member-services.ts'
export { type PdServicesDeps, pdServices } from './services.ts'
