/**
 * The first of these that applies:
 * - `stalled`: a write to the Raft log has taken the failure timeout, or one to the engine three times as long.
 * - `stopping`: the store is shutting down. None of the states below follows this one.
 * - `catching-up`: a replica that was opened at startup has not been current since. One without a leader counts only for
 *   the first election timeout, because it has nothing to catch up with. (TiKV 7.5: `busy_on_apply`, tikv/tikv#15874.)
 * - `backlogged`: entries wait so long, here or because of flow control, that a new leader could not serve reads.
 * - `normal`.
 */
export type StoreState = 'stalled' | 'stopping' | 'catching-up' | 'backlogged' | 'normal'
