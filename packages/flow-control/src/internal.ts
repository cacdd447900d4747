// For StrataKV's other packages. This is not a public API.

export { ApplyRatePolicy } from './adaptive/apply-rate-policy.ts'
export { ThrottleLogger } from './controller/throttle-logger.ts'
// It is public too. A node that replaces the flow controller gets it here, and so does not load the controller.
export { WriteRateLimiter } from './controller/write-rate-limiter.ts'
export { thresholdsBelowWriteStall } from './thresholds.ts'
