/**
 * Change data capture (CDC) and resolved timestamps for the regions of one store.
 *
 * @packageDocumentation
 * @example
 * const resolved = new ResolvedTimestamps({ clock, placementDriver, leaders, writes }, { maxLockBytes: MiB(64) })
 * store.observe(resolved)
 * resolved.onAdvance((regions) => console.log(regions))
 * await resolved.advance()
 */

export { AbandonedLockResolver, type AbandonedLockResolverDeps } from './abandoned-lock-resolver.ts'
export { ChangeCapture, type ChangeCaptureDeps } from './change-capture.ts'
export type { ChangedRows, ChangeEvent, SubscriptionId } from './change-event.ts'
export { ChangeFeedError } from './change-feed-error.ts'
export { ChangeQueue, type ChangeQueueOptions } from './change-queue.ts'
export type { ChangeRow, ChangeStage } from './change-row.ts'
export { CheckpointBelowSafePointError, congestedError } from './errors.ts'
export type { InFlightWrites } from './in-flight-writes.ts'
export type { CaptureSource, IncrementalScanOptions, IndexedSnapshot } from './incremental-scan-runner.ts'
export type { LeaderView, RegionLeaders } from './region-leaders.ts'
export {
  type ResolvedRegion,
  ResolvedTimestamps,
  type ResolvedTimestampsDeps,
  type ResolvedTimestampsOptions,
} from './resolved-timestamps.ts'
export { ResolvedTsAdvancer, type ResolvedTsAdvancerOptions } from './resolved-ts-advancer.ts'
export { type ReadState, SafeTimestamps } from './safe-timestamps.ts'
export { Subscription, type SubscriptionDeps, type SubscriptionRequest } from './subscription.ts'
