/**
 * Prometheus metrics and logs in TiKV's formats.
 *
 * @packageDocumentation
 */
export { createRotatingOutput, LogFileError } from './log-file.ts'
export type { LogOutput, LogOutputDeps } from './log-output.ts'
export { createLoopDelayMonitor } from './loop-delay.ts'
export { type LogOptions, pinoLogger } from './pino-logger.ts'
export { prometheusTelemetry } from './prometheus-telemetry.ts'
