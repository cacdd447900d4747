/**
 * Makes keyspaces a security boundary. A client's identity is the common name of its certificate, and its roles are
 * stored in PD. The model follows etcd's roles on key ranges, and works with unmodified TiKV clients.
 *
 * @packageDocumentation
 */

export type { Role } from '@stratakv/cluster-records'
export { type AccessControl, accessControl } from './access-control.ts'
