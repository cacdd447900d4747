import { checkArgument, is } from '@stratakv/core'
import type { Profile } from 'pprof-format'
import { type CodeFunction, functionOf } from './frame-kind.ts'
import { framesOf } from './profile-merge.ts'

/** A function as it was called on one way from the outermost caller. */
export interface StackNode extends CodeFunction {
  /** Value of the samples in which this function itself was running. */
  readonly self: number
  /** The same, with all that it called. */
  readonly total: number
  /** The functions that it called, by {@link functionKey}. */
  readonly callees: ReadonlyMap<string, StackNode>
}

/** All stacks of a profile, joined where they begin with the same callers. */
export interface StackTree {
  /** Stands for the whole profile and has no name. */
  readonly root: StackNode
  /** One sample adds about so much. The fewer samples a value has, the more of it is chance. */
  readonly sampleValue: number
}

interface GrowingNode extends CodeFunction {
  self: number
  total: number
  readonly callees: Map<string, GrowingNode>
}

export const stackTreeCheck = is.having<StackTree>({ root: is.anyObject, sampleValue: is.anyNumber })

/** Name and file, without a line. So a function is the same after lines above it were added. */
export function functionKey(codeFunction: Pick<CodeFunction, 'name' | 'file'>): string {
  checkArgument('codeFunction', codeFunction, is.anyObject)
  const { name, file } = codeFunction
  return `${name}\n${file}`
}

/**
 * Joins the stacks of a profile to a tree.
 *
 * @param type which of the profile's values counts, such as `cpu`. A profile that does not have it gives an empty tree
 * @param divisor all values are divided by it. With the duration of the profile in nanoseconds, 1 is a processor that is busy all the time
 */
export function stackTree(profile: Profile, type: string, divisor = 1): StackTree {
  checkArgument('profile', profile, is.anyObject)
  checkArgument('type', type, is.string)
  checkArgument('divisor', divisor, is.anyNumber)
  const { strings } = profile.stringTable
  const root: GrowingNode = { name: '', file: '', kind: 'native', self: 0, total: 0, callees: new Map() }
  const tree = { root, sampleValue: Number(profile.period) / divisor }
  const place = profile.sampleType.findIndex((known) => strings[Number(known.type)] === type)
  if (place < 0) return tree
  const functions = new Map(
    Array.from(framesOf(profile), ([id, frames]) => [
      id,
      frames.map((frame) => {
        const called = functionOf(frame)
        return { called, key: functionKey(called) }
      }),
    ]),
  )
  for (const { locationId, value: values } of profile.sample) {
    const value = Number(values[place] ?? 0) / divisor
    if (value === 0) continue
    let node = root
    node.total += value
    for (const id of locationId.toReversed()) {
      for (const { called, key } of functions.get(Number(id)) ?? []) {
        let callee = node.callees.get(key)
        if (callee === undefined) {
          callee = { ...called, self: 0, total: 0, callees: new Map() }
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

/** One line for each stack, `outermost;...;innermost VALUE`, as flamegraph.pl and speedscope read it. Values are rounded. */
export function collapsedStacks(tree: StackTree): string {
  checkArgument('tree', tree, stackTreeCheck)
  const { root } = tree
  const lines: string[] = []
  const visit = (node: StackNode, callers: string) => {
    for (const callee of node.callees.values()) {
      const place = callee.file === '' ? '' : ` (${callee.file})`
      const stack = `${callers}${callers === '' ? '' : ';'}${`${callee.name}${place}`.replaceAll(/[;\n]/g, ' ')}`
      if (Math.round(callee.self) > 0) lines.push(`${stack} ${Math.round(callee.self)}\n`)
      visit(callee, stack)
    }
  }
  visit(root, '')
  return lines.join('')
}
