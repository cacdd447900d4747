import { checkArgument, is } from '@stratakv/core'
import { type FunctionTotal, functionTotals } from './function-totals.ts'
import { functionKey, type StackNode, type StackTree, stackTreeCheck } from './stack-tree.ts'

/** The difference of a value between a baseline profile and the current profile. */
export interface ProfileDelta {
  /** The total in the baseline profile, or 0 if it was absent there. */
  readonly totalBefore: number
  /** Whether the difference is within sampling noise. */
  readonly isNoise: boolean
}

/** A node of the current profile, annotated with its baseline total. */
export interface DiffNode extends StackNode, ProfileDelta {
  readonly callees: ReadonlyMap<string, DiffNode>
}

/** A function that occurs in either profile, annotated with its baseline values. */
export interface DiffFunction extends FunctionTotal, ProfileDelta {
  readonly selfBefore: number
  /** Whether the difference in `self` is within sampling noise. */
  readonly isSelfNoise: boolean
}

/** Differences below this many standard deviations count as noise. */
const noiseStandardDeviations = 3

/**
 * Whether the difference between two values is within sampling noise. A sample count's standard deviation is its square
 * root, so with n and m samples over equal durations, differences below `3 * sqrt(n + m)` are noise.
 *
 * @param current the value in the current profile
 * @param currentSampleValue the value of one sample in the current profile
 * @param baseline the value in the baseline profile
 * @param baselineSampleValue the value of one sample in the baseline profile
 */
export function isNoise(now: number, sampleNow: number, before: number, sampleBefore: number): boolean {
  checkArgument('current', now, is.anyNumber)
  checkArgument('currentSampleValue', sampleNow, is.anyNumber)
  checkArgument('baseline', before, is.anyNumber)
  checkArgument('baselineSampleValue', sampleBefore, is.anyNumber)
  return Math.abs(now - before) <= noiseStandardDeviations * Math.sqrt(now * sampleNow + before * sampleBefore)
}

/**
 * Annotates each node of `current` with its difference from `baseline`. Both trees must have the same unit, such as CPU
 * cores. Nodes that exist only in `baseline` are omitted; see {@link diffFunctions}.
 */
export function diffStacks(now: StackTree, before: StackTree): DiffNode {
  checkArgument('current', now, stackTreeCheck)
  checkArgument('baseline', before, stackTreeCheck)
  const change = (node: StackNode, earlier: StackNode | undefined): DiffNode => {
    const totalBefore = earlier?.total ?? 0
    return {
      ...node,
      totalBefore,
      isNoise: isNoise(node.total, now.sampleValue, totalBefore, before.sampleValue),
      callees: new Map(Array.from(node.callees, ([key, callee]) => [key, change(callee, earlier?.callees.get(key))])),
    }
  }
  return change(now.root, before.root)
}

/** Returns all functions of two profiles, largest increase in `self` first. */
export function diffFunctions(now: StackTree, before: StackTree): DiffFunction[] {
  checkArgument('current', now, stackTreeCheck)
  checkArgument('baseline', before, stackTreeCheck)
  const earlier = new Map(functionTotals(before).map((sum) => [functionKey(sum), sum]))
  const change = (sum: FunctionTotal, selfBefore: number, totalBefore: number): DiffFunction => ({
    ...sum,
    selfBefore,
    totalBefore,
    isNoise: isNoise(sum.total, now.sampleValue, totalBefore, before.sampleValue),
    isSelfNoise: isNoise(sum.self, now.sampleValue, selfBefore, before.sampleValue),
  })
  const changed = functionTotals(now).map((sum) => {
    const key = functionKey(sum)
    const { self = 0, total = 0 } = earlier.get(key) ?? {}
    earlier.delete(key)
    return change(sum, self, total)
  })
  const removed = Array.from(earlier.values(), (sum) => change({ ...sum, self: 0, total: 0 }, sum.self, sum.total))
  return [...changed, ...removed].sort((left, right) => right.self - right.selfBefore - (left.self - left.selfBefore))
}
