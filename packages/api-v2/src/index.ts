/**
 * How TiKV's API versions store raw keys and values, and which requests each version accepts.
 *
 * @packageDocumentation
 */
export { type KeyMode, keyModeOf } from './key-mode.ts'
export {
  type KeyspaceKey,
  type KeyspaceMode,
  keyspaceKey,
  keyspacePrefix,
  keyspaceRange,
  splitKeyspaceKey,
} from './keyspace.ts'
export { v1 } from './v1.ts'
export { v1Ttl } from './v1-ttl.ts'
export { v2 } from './v2.ts'
