import { checkArgument, is, type WriteStallThresholds, writeStallThresholdsCheck } from '@stratakv/core'
import type { AdaptiveThresholds } from './adaptive-policy.ts'

/** Throttling starts at this fraction of the maximum L0 file count, which leaves time to find the right rate. */
const throttleStartRatio = 0.6

/**
 * Derives the adaptive policy's thresholds for an engine. The L0 target is at most `maxLevel0Files`, and at least two
 * below the engine's write-stop trigger. It is kept as high as possible, because LevelDB does less work per file the
 * more L0 files it compacts together. LevelDB's lower slowdown trigger is ignored, because it costs only a millisecond
 * per write batch.
 */
export function adaptiveThresholds(maxLevel0Files: number, stallThresholds: WriteStallThresholds): AdaptiveThresholds {
  checkArgument('maxLevel0Files', maxLevel0Files, is.anyNumber)
  checkArgument('stallThresholds', stallThresholds, writeStallThresholdsCheck)
  const stop = stallThresholds.level0Files?.stop ?? Number.POSITIVE_INFINITY
  const limitFiles = Math.max(2, Math.min(maxLevel0Files, stop - 2))
  return { throttleStartFiles: Math.max(1, Math.floor(limitFiles * throttleStartRatio)), maxLevel0Files: limitFiles }
}
