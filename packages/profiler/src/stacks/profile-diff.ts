import { type FunctionTotal, functionTotals } from './function-totals.ts'
import { functionKey, type StackNode, type StackTree } from './stack-tree.ts'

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
export function isNoise(
  current: number,
  currentSampleValue: number,
  baseline: number,
  baselineSampleValue: number,
): boolean {
  return (
    Math.abs(current - baseline) <=
    noiseStandardDeviations * Math.sqrt(current * currentSampleValue + baseline * baselineSampleValue)
  )
}

/**
 * Annotates each node of `current` with its difference from `baseline`. Both trees must have the same unit, such as CPU
 * cores. Nodes that exist only in `baseline` are omitted; see {@link diffFunctions}.
 */
export function diffStacks(current: StackTree, baseline: StackTree): DiffNode {
  const diffNode = (node: StackNode, baselineNode: StackNode | undefined): DiffNode => {
    const totalBefore = baselineNode?.total ?? 0
    return {
      ...node,
      totalBefore,
      isNoise: isNoise(node.total, current.sampleValue, totalBefore, baseline.sampleValue),
      callees: new Map(
        Array.from(node.callees, ([key, callee]) => [key, diffNode(callee, baselineNode?.callees.get(key))]),
      ),
    }
  }
  return diffNode(current.root, baseline.root)
}

/** Returns all functions of two profiles, largest increase in `self` first. */
export function diffFunctions(current: StackTree, baseline: StackTree): DiffFunction[] {
  const baselineTotals = new Map(functionTotals(baseline).map((sum) => [functionKey(sum), sum]))
  const toDiff = (sum: FunctionTotal, selfBefore: number, totalBefore: number): DiffFunction => ({
    ...sum,
    selfBefore,
    totalBefore,
    isNoise: isNoise(sum.total, current.sampleValue, totalBefore, baseline.sampleValue),
    isSelfNoise: isNoise(sum.self, current.sampleValue, selfBefore, baseline.sampleValue),
  })
  const currentFunctions = functionTotals(current).map((sum) => {
    const key = functionKey(sum)
    const { self = 0, total = 0 } = baselineTotals.get(key) ?? {}
    baselineTotals.delete(key)
    return toDiff(sum, self, total)
  })
  const removed = Array.from(baselineTotals.values(), (sum) =>
    toDiff({ ...sum, self: 0, total: 0 }, sum.self, sum.total),
  )
  return [...currentFunctions, ...removed].sort(
    (left, right) => right.self - right.selfBefore - (left.self - left.selfBefore),
  )
}
