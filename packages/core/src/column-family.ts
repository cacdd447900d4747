/** TiKV's column families. `raft` holds region and apply state, never user data. */
export type ColumnFamily = 'default' | 'lock' | 'write' | 'raft'
/** The names of all column families. */
export const columnFamilies: readonly ColumnFamily[] = ['default', 'lock', 'write', 'raft']
