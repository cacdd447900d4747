/**
 * Write throttling that prevents LSM write stalls: it monitors the engine's compaction backlog and admits, delays or
 * rejects client writes.
 *
 * @packageDocumentation
 */
export { AdaptivePolicy, type AdaptivePolicyOptions, type AdaptiveThresholds } from './adaptive/adaptive-policy.ts'
export { adaptiveThresholds } from './adaptive/adaptive-thresholds.ts'
export {
  FlowController,
  type FlowControllerDeps,
  type FlowControllerOptions,
  type RecordedFlowAction,
} from './controller/flow-controller.ts'
export { type AcquireResult, WriteRateLimiter, type WriteRateLimiterOptions } from './controller/write-rate-limiter.ts'
export {
  type FlowAction,
  type FlowDecision,
  type FlowLimits,
  type FlowObservation,
  type FlowPolicy,
  noLimits,
} from './flow-policy.ts'
export { FlowThresholdError, type FlowThresholds } from './thresholds.ts'
export { type TikvPolicy, tikvPolicy } from './tikv/tikv-policy.ts'
export { WriteThrottle, WriteThrottledError, type WriteThrottleOptions } from './write-throttle.ts'
