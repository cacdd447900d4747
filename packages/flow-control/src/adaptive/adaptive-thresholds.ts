import { checkArgument, type EngineBrakes, engineBrakesCheck, is } from '@stratakv/core'
import type { AdaptiveThresholds } from './adaptive-policy.ts'

/** Throttling starts at this fraction of the maximum L0 file count, which leaves time to find the right rate. */
const beginsAtShare = 0.6

/**
 * Thresholds for an engine: at most `maxLevel0Files` L0 files, and two fewer than the engine's write-stop trigger.
 * Every file matters, because LevelDB does less work per file the more L0 files it compacts together. LevelDB's
 * slowdown trigger is lower, but costs only a millisecond per write batch.
 */
export function adaptiveThresholds(maxLevel0Files: number, brakes: EngineBrakes): AdaptiveThresholds {
  checkArgument('maxLevel0Files', maxLevel0Files, is.anyNumber)
  checkArgument('brakes', brakes, engineBrakesCheck)
  const stop = brakes.level0Files?.stop ?? Number.POSITIVE_INFINITY
  const most = Math.max(2, Math.min(maxLevel0Files, stop - 2))
  return { beginsAtFiles: Math.max(1, Math.floor(most * beginsAtShare)), maxLevel0Files: most }
}
