import { is } from '@stratakv/core/internal'
import type { Profile } from 'pprof-format'
import { type FunctionInfo, toFunctionInfo } from './frame-kind.ts'
import { framesOf } from './profile-merge.ts'

/** A function on one call path from the root. */
export interface StackNode extends FunctionInfo {
  /** Value of the samples in which this function itself was running. */
  readonly self: number
  /** Value including all callees. */
  readonly total: number
  /** The functions that this function called, by a key that identifies each function. */
  readonly callees: ReadonlyMap<string, StackNode>
}

/** The call tree of a profile: its stacks, merged by common prefix. */
export interface StackTree {
  /** Represents the whole profile and has no name. */
  readonly root: StackNode
  /** Approximate value of one sample, used to estimate sampling noise. */
  readonly sampleValue: number
}

interface MutableNode extends FunctionInfo {
  self: number
  total: number
  readonly callees: Map<string, MutableNode>
}

export const stackTreeCheck = is.having<StackTree>({ root: is.anyObject, sampleValue: is.anyNumber })

/**
 * Identifies a function by name and file but not line, so that the key stays the same when lines are added above the
 * function.
 */
export function functionKey(functionInfo: Pick<FunctionInfo, 'name' | 'file'>): string {
  const { name, file } = functionInfo
  return `${name}\n${file}`
}

/**
 * Builds the call tree of a profile.
 *
 * @param type the sample type to use, such as `cpu`; the tree is empty if the profile lacks it
 * @param divisor all sample values are divided by this; if it is the profile's duration in nanoseconds, a `cpu` value
 * of 1 means one fully busy core
 */
export function stackTree(profile: Profile, type: string, divisor = 1): StackTree {
  const { strings } = profile.stringTable
  const root: MutableNode = { name: '', file: '', kind: 'native', self: 0, total: 0, callees: new Map() }
  const tree = { root, sampleValue: Number(profile.period) / divisor }
  const typeIndex = profile.sampleType.findIndex((sampleType) => strings[Number(sampleType.type)] === type)
  if (typeIndex < 0) return tree

  const functions = new Map(
    Array.from(framesOf(profile), ([id, frames]) => [
      id,
      frames.map((frame) => {
        const functionInfo = toFunctionInfo(frame)
        return { functionInfo, key: functionKey(functionInfo) }
      }),
    ]),
  )

  for (const { locationId, value: values } of profile.sample) {
    const value = Number(values[typeIndex] ?? 0) / divisor
    if (value === 0) continue
    let node = root
    node.total += value
    for (const id of locationId.toReversed()) {
      for (const { functionInfo, key } of functions.get(Number(id)) ?? []) {
        let callee = node.callees.get(key)
        if (callee === undefined) {
          callee = { ...functionInfo, self: 0, total: 0, callees: new Map() }
          node.callees.set(key, callee)
        }
        node = callee
        node.total += value
      }
    }
    node.self += value
  }
  return tree
}

/**
 * Formats collapsed stacks, one `outermost;...;innermost VALUE` per line, for flamegraph.pl and speedscope. Values are
 * rounded.
 */
export function collapsedStacks(tree: StackTree): string {
  const { root } = tree
  const lines: string[] = []
  const visit = (node: StackNode, callers: string) => {
    for (const callee of node.callees.values()) {
      const fileSuffix = callee.file === '' ? '' : ` (${callee.file})`
      const stack = `${callers}${callers === '' ? '' : ';'}${`${callee.name}${fileSuffix}`.replaceAll(/[;\n]/g, ' ')}`
      if (Math.round(callee.self) > 0) lines.push(`${stack} ${Math.round(callee.self)}\n`)
      visit(callee, stack)
    }
  }
  visit(root, '')
  return lines.join('')
}
