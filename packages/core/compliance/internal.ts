// For StrataKV's other packages. This is not a public API.
export { describeRaftLog, RaftLogGenerator, ReferenceRaftLog } from './raft-log-model.ts'
