/**
 * Stores Raft logs in any `KvEngine`, like TiKV's RaftDB before Raft Engine. Useful for comparing the two, and for
 * migrating to Raft Engine.
 *
 * @packageDocumentation
 */
export { type KvRaftLogDeps, type KvRaftLogOptions, openKvRaftLog } from './kv-raft-log.ts'
