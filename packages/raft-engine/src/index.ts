/**
 * Stores the Raft logs of many regions in one sequence of files, so that one sync makes the writes of all regions
 * durable. The file format is that of TiKV's Raft Engine.
 *
 * @packageDocumentation
 */

export {
  copyRaftLogs,
  isUnfinishedCopy,
  type RaftLogCopyOptions,
  type RaftLogCopyProgress,
} from './copy-raft-logs.ts'
export type { FormatVersion } from './format/file-header.ts'
export type { LogQueue } from './format/file-name.ts'
export type { LogTruncation, RaftEngineListener } from './listener.ts'
export type { RaftEngineOptions, RecoveryMode } from './options.ts'
export { openRaftEngine, type RaftEngine, type RaftEngineDeps, type RaftEngineStats } from './raft-engine.ts'
export { RaftEngineError } from './raft-engine-error.ts'
