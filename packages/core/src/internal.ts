// For StrataKV's other packages. This is not a public API.

export { abortableSleep, sleepUnlessAborted } from './abortable-sleep.ts'
export { apiVersionNotMatchedError, malformedRawDataError, ttlNotEnabledError } from './api-version.ts'
export { type Check, checkArgument, checkBytes, is, type Shape, type Violation, withDefaults } from './arguments.ts'
export { assert, checksInvariants, unreachable } from './assert.ts'
export { type AsyncContext, captureContext, inBackground } from './async-context.ts'
export { BatchIterator, type IteratorSource, type ScanRequest } from './batch-iterator.ts'
export { ByteQuota } from './byte-quota.ts'
export { ByteRateLimiter } from './byte-rate-limiter.ts'
export { maxCompressorRawBytes } from './compressor.ts'
export { copyOptions } from './copy-options.ts'
export { customCommandCheck } from './custom-command.ts'
export { EntryBatch, maxSlabEntryBytes, Slab } from './entry-batch.ts'
export { errorMessage, isError } from './errors.ts'
export { fromEscapedText, toEscapedText } from './escaped-text.ts'
export { maxMessageFields } from './field-budget.ts'
export { creationMask, fileError, openModeCheck, parentDirectory } from './file-system.ts'
export { writeStallThresholdsCheck } from './flow-control-factors.ts'
export { formatValueForError } from './format-value.ts'
export { fromHex, toHex } from './hex.ts'
export { checkEngineRange, createCorruptionError, engineWriteOptionsCheck, keyChangeCheck } from './kv-engine.ts'
export { loggerCheck, logLevels, withComponent } from './logger.ts'
export { withCatch, withFinally } from './maybe-promise.ts'
export { partitionPoint } from './partition-point.ts'
export {
  raftLogBatchTooLargeError,
  raftLogChangeCheck,
  raftLogCompactedError,
  raftLogGapError,
  raftLogPoisonedError,
  raftLogUnavailableError,
  raftLogWriteOptionsCheck,
} from './raft-log-engine.ts'
export { formatEpoch, formsQuorum, regionCheck } from './region.ts'
export { releaseAll } from './release-all.ts'
export type { ReplicaReadGuard } from './replica-read.ts'
export { exceededLimit, limitReporter, overLimit } from './request-limit.ts'
export { awaitPromise } from './steps.ts'
export { embeddedClock } from './system-clock.ts'
export { nextIteration, queueMicrotask, setImmediate } from './timers.ts'
export { logicalBits, logicalCount } from './timestamp.ts'
export { unreachableIntervalMs } from './transport.ts'
export {
  maxVarintBytes,
  putVarint,
  VarintCursor,
  varintBytes,
  varintOverflow,
  varintTruncated,
  varintUnsafe,
} from './varint.ts'
