/**
 * Continuous profiling: records where a Node process spends its CPU time and memory, with negligible overhead.
 *
 * @packageDocumentation
 */

export {
  type AdjustableOptions,
  type AdjustableProfiler,
  type ProfilerDeps,
  type ProfilerOptions,
  startProfiler,
} from './continuous-profiler.ts'
export { profileThread } from './cpu/worker-recorder.ts'
export type { IntervalRecorderOptions } from './interval-recorder.ts'
export type { LoopLoad } from './loop-load.ts'
export type { ContinuousProfiler, MergeQuery, ProfileEntry, ProfileKind, ProfileQuery, Profiles } from './profile.ts'
export { ProfilerError } from './profiler-error.ts'
export type { RetentionLimits } from './store/retention.ts'
