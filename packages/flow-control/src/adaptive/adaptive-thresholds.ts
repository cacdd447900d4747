import type { WriteStallThresholds } from '@stratakv/core'
import { checkArgument, is, writeStallThresholdsCheck } from '@stratakv/core/internal'
import { defaultFlowThresholds } from '../thresholds.ts'
import type { AdaptiveThresholds } from './adaptive-policy.ts'

/**
 * Throttling starts at this fraction of the maximum L0 file count, which gives the policy time to converge on a
 * sustainable rate before L0 is full.
 */
const throttleStartRatio = 0.6
/** Engines compact L0 from four files on. Throttling any earlier would hold back the writes that trigger the compaction. */
const minLevel0Files = 8

/**
 * Derives the adaptive policy's thresholds for an engine. The target L0 file count is `maxLevel0Files`, raised to 8 if it
 * is lower, and kept at least two files below the engine's write-stop trigger. A high target is efficient, because
 * LevelDB does less work per file when it compacts many L0 files together. The target may exceed LevelDB's slowdown
 * trigger, because that slowdown costs only a millisecond per write batch. It stays below RocksDB's.
 *
 * @param maxMemtables the number of immutable memtables to stay below; values below 3 count as 3. Keep it at about half
 * of the engine's slowdown trigger: a follower needs the rest while it compacts and its leader does not.
 * @param maxPendingBytes the pending compaction bytes to stay below, unless the engine stalls earlier. Default: 192 GiB.
 */
export function adaptiveThresholds(
  maxLevel0Files: number,
  stallThresholds: WriteStallThresholds,
  maxMemtables = defaultFlowThresholds.memtablesThreshold,
  maxPendingBytes = defaultFlowThresholds.softPendingCompactionBytesLimit,
): AdaptiveThresholds {
  checkArgument('maxMemtables', maxMemtables, is.number(1))
  checkArgument('maxPendingBytes', maxPendingBytes, is.number(1))
  checkArgument('maxLevel0Files', maxLevel0Files, is.anyNumber)
  checkArgument('stallThresholds', stallThresholds, writeStallThresholdsCheck)

  const { level0Files, immutableMemtables, pendingCompactionBytes, isSlowdownSevere = false } = stallThresholds
  // The policy lets L0 exceed its target by up to two files.
  const highest =
    level0Files === undefined
      ? Number.POSITIVE_INFINITY
      : isSlowdownSevere
        ? level0Files.slow - 3
        : level0Files.stop - 2
  const limitFiles = Math.max(2, Math.min(Math.max(maxLevel0Files, minLevel0Files), highest))

  return {
    throttleStartFiles: Math.max(1, Math.floor(limitFiles * throttleStartRatio)),
    maxLevel0Files: limitFiles,
    // One immutable memtable is normal, and no rate limit avoids it.
    stallMemtables: Math.max(
      2,
      Math.min(Math.max(3, maxMemtables), immutableMemtables?.slow ?? Number.POSITIVE_INFINITY),
    ),
    stallPendingBytes: Math.min(maxPendingBytes, pendingCompactionBytes?.slow ?? Number.POSITIVE_INFINITY),
  }
}
