import { GiB, KiB, MiB } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { type FormatVersion, formatVersionCheck } from './format/file-header.ts'
import { RaftEngineError } from './raft-engine-error.ts'

/**
 * How recovery handles corrupt files.
 *
 * - `absolute-consistency`: fail on any corruption, including the unused preallocated space that remains at the end of
 *   a file after a crash.
 * - `tolerate-tail-corruption`: truncate the torn tail that a crash can leave, and fail on damage to data that is known
 *   to have been synced: because the log was closed, or because it was written to after the sync.
 * - `tolerate-any-corruption`: truncate every file at its first corruption, and keep the original as `NAME.bak`.
 *   Synced entries are lost, so a Raft replica must not rejoin its group afterwards.
 *
 * Every truncation is reported to {@link RaftEngineListener.onTruncated}.
 */
export type RecoveryMode = 'absolute-consistency' | 'tolerate-tail-corruption' | 'tolerate-any-corruption'

/** The options of TiKV's `[raft-engine]` section, in camel case. Sizes are in bytes. */
export interface RaftEngineOptions {
  /** Directory of the log. It is created if it does not exist; its parent directory must exist. */
  readonly directory: string
  /** A second directory, used when the first is full. */
  readonly spillDirectory?: string
  /** Default `tolerate-tail-corruption`. */
  readonly recoveryMode?: RecoveryMode
  /** Minimum read size during recovery. It grows while reads are sequential. Default 16 KiB, at least 512 B. */
  readonly recoveryReadBlockSize?: number
  /** Number of files read concurrently during recovery. Default 4, at least 1. */
  readonly recoveryThreads?: number
  /**
   * Minimum size of a batch's entries for the batch to be compressed. 0 disables compression. Default 256 B. (TiKV: 8 KiB,
   * which a batch reaches only under a high load.)
   */
  readonly batchCompressionThreshold?: number
  /** LZ4 acceleration, 1 to 65537: higher is faster and compresses less. Default 1. */
  readonly compressionLevel?: number
  /**
   * Sync the log once this many bytes are unsynced, even if no write requested it, which bounds the cost of a later
   * sync. 0 syncs only on request. Default 4 MiB, as in TiKV 6.1.
   */
  readonly bytesPerSync?: number
  /** Format of new files. Version 1 is what TiKV 6.1 reads and writes. Default 2. */
  readonly formatVersion?: FormatVersion
  /** File size at which the log rotates to a new file. Default 128 MiB, at most 2 GiB. */
  readonly targetFileSize?: number
  /**
   * Log size above which `purge` removes old files. The rewrite queue counts with at most half of it; TiKV does not count
   * it. Default 10 GiB, at least `targetFileSize`.
   */
  readonly purgeThreshold?: number
  /**
   * Append queue size above which `purge` removes the old files that it can free without forced log compaction,
   * without waiting until they are 30 seconds old. This bounds the recovery time, which grows with the size of the log. Default 1 GiB. TiKV has no such option.
   */
  readonly earlyPurgeThreshold?: number
  /**
   * Rewrite queue size above which `purge` may rewrite that queue. Default: a tenth of `purgeThreshold`, at least
   * `targetFileSize`, and at most 16 MiB. (TiKV has no such upper limit.)
   */
  readonly purgeRewriteThreshold?: number
  /**
   * Share of obsolete entries in the rewrite queue, from 0 to 1, above which `purge` may rewrite that queue. Unlike in
   * TiKV, any share is enough once the queue takes half of `purgeThreshold` and has grown by half since its last rewrite,
   * if the disk has room for two copies of it. Default 0.6.
   */
  readonly purgeRewriteGarbageRatio?: number
  /**
   * Memory limit for the memtables. When it is exceeded, `purge` also returns the regions with the longest logs for log
   * compaction, regardless of file age. Default: no limit. (TiKV's Raft Engine swaps memtables to disk instead, but
   * only with a build feature that TiKV releases do not enable.)
   */
  readonly memoryLimit?: number
  /**
   * Recycle purged files instead of removing them. Requires format version 2. Default true with version 2, false with
   * version 1.
   */
  readonly enableLogRecycle?: boolean
  /**
   * Prefill the recycled file pool on open, and keep the files on close. Requires `enableLogRecycle`. Default false.
   */
  readonly prefillForRecycle?: boolean
  /** Maximum total size of the prefilled files. Default `purgeThreshold`. */
  readonly prefillLimit?: number
  /**
   * Size of the cache for entry blocks. Default 8 MiB. TiKV has no such option: its engine caches one block per thread.
   */
  readonly readCacheSize?: number
  /**
   * `write` and the reads do not copy bytes. The caller must then not modify what it passes until the write has settled,
   * nor ever what it reads. Default false.
   */
  readonly zeroCopy?: boolean
}

export type SanitizedOptions = Required<Omit<RaftEngineOptions, 'spillDirectory' | 'memoryLimit'>> &
  Pick<RaftEngineOptions, 'spillDirectory' | 'memoryLimit'>

/** File offsets are 32-bit, and a file can exceed its target size by one write group. */
const maxTargetFileSize = GiB(2)

/** Fills in the defaults. @throws RAFT_ENGINE_OPTION */
export function sanitizeOptions(options: RaftEngineOptions): SanitizedOptions {
  const check = (ok: boolean, key: string, value: unknown, expected: string): void => {
    if (!ok)
      throw new RaftEngineError('RAFT_ENGINE_OPTION', `raft-engine.${key} is ${String(value)}; expected ${expected}`)
  }
  const checkSize = (
    key: string,
    value: number,
    min: number,
    expected: string,
    max: number = Number.MAX_SAFE_INTEGER,
  ): number => {
    check(Number.isSafeInteger(value) && value >= min && value <= max, key, value, expected)
    return value
  }

  const { directory, spillDirectory, memoryLimit } = options
  check(directory !== '', 'dir', directory, 'a directory path')
  check(spillDirectory !== directory, 'spill-dir', spillDirectory, 'a directory other than raft-engine.dir')

  const recoveryMode = options.recoveryMode ?? 'tolerate-tail-corruption'
  check(
    ['absolute-consistency', 'tolerate-tail-corruption', 'tolerate-any-corruption'].includes(recoveryMode),
    'recovery-mode',
    recoveryMode,
    'absolute-consistency, tolerate-tail-corruption or tolerate-any-corruption',
  )
  const formatVersion = options.formatVersion ?? 2
  check(formatVersion === 1 || formatVersion === 2, 'format-version', formatVersion, '1 or 2')

  const targetFileSize = checkSize(
    'target-file-size',
    options.targetFileSize ?? MiB(128),
    1,
    '1 B to 2 GiB',
    maxTargetFileSize,
  )
  const purgeThreshold = checkSize(
    'purge-threshold',
    options.purgeThreshold ?? GiB(10),
    targetFileSize,
    `at least raft-engine.target-file-size (${targetFileSize})`,
  )
  const garbageRatio = options.purgeRewriteGarbageRatio ?? 0.6
  check(garbageRatio >= 0 && garbageRatio <= 1, 'purge-rewrite-garbage-ratio', garbageRatio, '0 to 1')

  const enableLogRecycle = options.enableLogRecycle ?? formatVersion === 2
  check(
    !(enableLogRecycle && formatVersion === 1),
    'enable-log-recycle',
    enableLogRecycle,
    'false when raft-engine.format-version is 1, because version 1 files cannot be recycled',
  )
  const prefillForRecycle = options.prefillForRecycle ?? false
  check(
    enableLogRecycle || !prefillForRecycle,
    'prefill-for-recycle',
    prefillForRecycle,
    'false when raft-engine.enable-log-recycle is false',
  )

  return {
    directory,
    ...(spillDirectory !== undefined && { spillDirectory }),
    ...(memoryLimit !== undefined && { memoryLimit: checkSize('memory-limit', memoryLimit, 0, 'a number of bytes') }),
    recoveryMode,
    recoveryReadBlockSize: checkSize(
      'recovery-read-block-size',
      options.recoveryReadBlockSize ?? KiB(16),
      512,
      'at least 512 B',
    ),
    recoveryThreads: checkSize('recovery-threads', options.recoveryThreads ?? 4, 1, 'at least 1'),
    batchCompressionThreshold: checkSize(
      'batch-compression-threshold',
      options.batchCompressionThreshold ?? 256,
      0,
      'a number of bytes, or 0 to disable compression',
    ),
    compressionLevel: checkSize('compression-level', options.compressionLevel ?? 1, 1, '1 to 65537', 65537),
    bytesPerSync: checkSize(
      'bytes-per-sync',
      options.bytesPerSync ?? MiB(4),
      0,
      'a number of bytes, or 0 to sync only on request',
    ),
    formatVersion,
    targetFileSize,
    purgeThreshold,
    earlyPurgeThreshold: options.earlyPurgeThreshold ?? GiB(1),
    purgeRewriteThreshold: checkSize(
      'purge-rewrite-threshold',
      options.purgeRewriteThreshold ?? Math.min(MiB(16), Math.max(Math.floor(purgeThreshold / 10), targetFileSize)),
      0,
      'a number of bytes',
    ),
    purgeRewriteGarbageRatio: garbageRatio,
    enableLogRecycle,
    prefillForRecycle,
    prefillLimit: checkSize('prefill-limit', options.prefillLimit ?? purgeThreshold, 0, 'a number of bytes'),
    zeroCopy: options.zeroCopy ?? false,
    readCacheSize: checkSize('read-cache-size', options.readCacheSize ?? MiB(8), 0, 'a number of bytes'),
  }
}

const recoveryModeCheck = is.keyOf<RecoveryMode>({
  'absolute-consistency': true,
  'tolerate-tail-corruption': true,
  'tolerate-any-corruption': true,
})
export const raftEngineOptionsCheck = is.object<RaftEngineOptions>({
  directory: is.nonEmptyString,
  spillDirectory: is.optional(is.string),
  recoveryMode: is.optional(recoveryModeCheck),
  recoveryReadBlockSize: is.optional(is.nonNegative),
  recoveryThreads: is.optional(is.nonNegative),
  batchCompressionThreshold: is.optional(is.nonNegative),
  compressionLevel: is.optional(is.nonNegative),
  bytesPerSync: is.optional(is.nonNegative),
  formatVersion: is.optional(formatVersionCheck),
  targetFileSize: is.optional(is.nonNegative),
  purgeThreshold: is.optional(is.nonNegative),
  earlyPurgeThreshold: is.optional(is.nonNegative),
  purgeRewriteThreshold: is.optional(is.nonNegative),
  purgeRewriteGarbageRatio: is.optional(is.nonNegative),
  memoryLimit: is.optional(is.nonNegative),
  enableLogRecycle: is.optional(is.boolean),
  prefillForRecycle: is.optional(is.boolean),
  prefillLimit: is.optional(is.nonNegative),
  zeroCopy: is.optional(is.boolean),
  readCacheSize: is.optional(is.nonNegative),
})
