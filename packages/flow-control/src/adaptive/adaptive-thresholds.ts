import { checkArgument, is, type WriteStallThresholds, writeStallThresholdsCheck } from '@stratakv/core'
import type { AdaptiveThresholds } from './adaptive-policy.ts'

/**
 * Throttling starts at this fraction of the maximum L0 file count, which gives the policy time to converge on a
 * sustainable rate before L0 is full.
 */
const throttleStartRatio = 0.6

/**
 * Derives the adaptive policy's thresholds for an engine. The target L0 file count is at most `maxLevel0Files`, and at
 * least two files below the engine's write-stop trigger. Within those bounds the target is as high as possible, because
 * LevelDB does less work per file when it compacts many L0 files together. The target may exceed LevelDB's slowdown
 * trigger, because that slowdown costs only a millisecond per write batch.
 */
export function adaptiveThresholds(maxLevel0Files: number, stallThresholds: WriteStallThresholds): AdaptiveThresholds {
  checkArgument('maxLevel0Files', maxLevel0Files, is.anyNumber)
  checkArgument('stallThresholds', stallThresholds, writeStallThresholdsCheck)
  const stop = stallThresholds.level0Files?.stop ?? Number.POSITIVE_INFINITY
  const limitFiles = Math.max(2, Math.min(maxLevel0Files, stop - 2))
  return { throttleStartFiles: Math.max(1, Math.floor(limitFiles * throttleStartRatio)), maxLevel0Files: limitFiles }
}
