import { checkArgument, type EngineBrakes, engineBrakesCheck, is } from '@stratakv/core'
import type { AdaptiveThresholds } from './adaptive-policy.ts'

/** Where clients are first slowed down, as a share of the most files. There is time then to find the right speed. */
const beginsAtShare = 0.6

/**
 * Thresholds for an engine: at most `maxLevel0Files` files at level 0, and two fewer than where the engine stops its writers. Every file counts:
 * the more files LevelDB has at level 0 when it compacts them, the less work it has with each. The line where LevelDB slows its writers down is
 * lower, but that costs each batch of writes only a millisecond.
 */
export function adaptiveThresholds(maxLevel0Files: number, brakes: EngineBrakes): AdaptiveThresholds {
  checkArgument('maxLevel0Files', maxLevel0Files, is.anyNumber)
  checkArgument('brakes', brakes, engineBrakesCheck)
  const stop = brakes.level0Files?.stop ?? Number.POSITIVE_INFINITY
  const most = Math.max(2, Math.min(maxLevel0Files, stop - 2))
  return { beginsAtFiles: Math.max(1, Math.floor(most * beginsAtShare)), maxLevel0Files: most }
}
