/**
 * A module that shares a store between the keyspaces of API V2: metrics, fair scheduling, quotas and the state of each.
 *
 * @packageDocumentation
 */
export { type KeyspaceControl, keyspaceControl } from './keyspace-control.ts'
