// For StrataKV's other packages. This is not a public API.

export { ApplyRatePolicy } from './adaptive/apply-rate-policy.ts'
export { ThrottleLogger } from './controller/throttle-logger.ts'
export { WriteRateLimiter } from './controller/write-rate-limiter.ts'
export { thresholdsBelowWriteStall } from './thresholds.ts'
