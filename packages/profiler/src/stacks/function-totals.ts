import type { FunctionInfo } from './frame-kind.ts'
import { functionKey, type StackNode, type StackTree } from './stack-tree.ts'

/** A function's cost, aggregated over all its callers. */
export interface FunctionTotal extends FunctionInfo {
  /** Value of the samples in which the function itself was running. These sum to the whole profile. */
  readonly self: number
  /** Value of the samples that have the function on their stack. Recursive calls count once. */
  readonly total: number
}

/** Returns per-function totals, largest `self` first. */
export function functionTotals(tree: StackTree): FunctionTotal[] {
  const { root } = tree
  const sums = new Map<string, { functionInfo: FunctionInfo; self: number; total: number; depth: number }>()
  const visit = (caller: StackNode) => {
    for (const [key, { name, file, kind, self, total, callees }] of caller.callees) {
      let sum = sums.get(key)
      if (sum === undefined) {
        sum = { functionInfo: { name, file, kind }, self: 0, total: 0, depth: 0 }
        sums.set(key, sum)
      }
      sum.self += self
      if (sum.depth === 0) sum.total += total
      if (callees.size === 0) continue
      sum.depth++
      visit(caller.callees.get(key)!)
      sum.depth--
    }
  }
  visit(root)
  return Array.from(sums.values(), ({ functionInfo, self, total }) => ({ ...functionInfo, self, total })).sort(
    (left, right) => right.self - left.self || (functionKey(left) < functionKey(right) ? -1 : 1),
  )
}
