// For StrataKV's other packages. This is not a public API.
export { ThrottleLogger } from './controller/throttle-logger.ts'
export { WriteRateLimiter } from './controller/write-rate-limiter.ts'
export { ApplyRatePolicy } from './replication/apply-rate-policy.ts'
export { acknowledgesInTime, isSnapshotUseful, replicationRejection } from './replication/leader-decisions.ts'
export { type ReplicationBacklog, type ReplicationLimits, ReplicationPolicy } from './replication/replication-policy.ts'
export { thresholdsBelowWriteStall } from './thresholds.ts'
