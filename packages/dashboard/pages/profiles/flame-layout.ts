import type { Change, StackNode } from '@stratakv/profiler/stacks'

/** A node with or without a comparison. */
export type FlameNode = StackNode & Partial<Change>

/** A function call as a box of the flame graph. Callers are above what they call. */
export interface FlameBox {
  /** Names the way from the outermost caller. It is the same after a reload. */
  readonly id: string
  readonly node: FlameNode
  /** 0 for the box of the whole profile. */
  readonly depth: number
  /** Left edge and width, as parts of the graph from 0 to 1. */
  readonly left: number
  readonly width: number
  /** Place of its caller among the boxes. `undefined` for the first. */
  readonly caller: number | undefined
}

/** Narrower boxes could not be seen. */
const minWidth = 0.001

/** Id of the box of the whole profile. */
export const wholeId = '0'

/**
 * Places the calls of a tree. Among the calls of one function, larger ones are further left.
 *
 * @param zoom id of the box that gets the whole width, with its callers above it. When there is none with this id, nothing is zoomed
 */
export function flameLayout(root: FlameNode, zoom = wholeId): FlameBox[] {
  const way = wayTo(root, zoom) ?? []
  const boxes: FlameBox[] = [{ id: wholeId, node: root, depth: 0, left: 0, width: 1, caller: undefined }]
  for (const { id, node } of way) {
    boxes.push({ id, node, depth: boxes.length, left: 0, width: 1, caller: boxes.length - 1 })
  }
  // Grows while it is read: each box adds those below it.
  for (let place = boxes.length - 1; place < boxes.length; place++) {
    const { id, node, depth, left, width } = boxes[place]!
    let at = left
    for (const [key, callee] of sortedCallees(node)) {
      const calleeWidth = node.total === 0 ? 0 : (callee.total / node.total) * width
      if (calleeWidth < minWidth) break
      boxes.push({ id: idOf(id, key), node: callee, depth: depth + 1, left: at, width: calleeWidth, caller: place })
      at += calleeWidth
    }
  }
  return boxes
}

function sortedCallees({ callees }: FlameNode): [string, FlameNode][] {
  return [...callees].sort(([, left], [, right]) => right.total - left.total)
}

/** The calls on the way to one of them, without the root. `undefined`: there is none with this id. */
function wayTo(node: FlameNode, wanted: string, id = wholeId): { id: string; node: FlameNode }[] | undefined {
  if (id === wanted) return []
  for (const [key, callee] of node.callees) {
    const calleeId = idOf(id, key)
    const rest = wayTo(callee, wanted, calleeId)
    if (rest !== undefined) return [{ id: calleeId, node: callee }, ...rest]
  }
  return undefined
}

/** Hashes the way to a call (FNV-1a, 32 bits). The way itself would be too long for an address. */
function idOf(callerId: string, key: string): string {
  let hash = 0x811c9dc5
  for (const character of `${callerId} ${key}`) hash = Math.imul(hash ^ character.codePointAt(0)!, 0x01000193)
  return (hash >>> 0).toString(36)
}

/** Directions in which the keyboard leads. */
export type FlameStep = 'caller' | 'callee' | 'previous' | 'next' | 'first'

/** The place of the box that a step leads to, or `at` when there is none. */
export function steppedTo(boxes: readonly FlameBox[], at: number, step: FlameStep): number {
  const { depth, caller } = boxes[at]!
  if (step === 'first') return 0
  if (step === 'caller') return caller ?? at
  if (step === 'callee') {
    const callee = boxes.findIndex((box) => box.caller === at)
    return callee < 0 ? at : callee
  }
  // Boxes of one depth stand beside each other in the list, too.
  const beside = step === 'next' ? at + 1 : at - 1
  return boxes[beside]?.depth === depth ? beside : at
}

/** True when the name or the file of a function has the text, in small or capital letters. */
export function isFound({ name, file }: Pick<StackNode, 'name' | 'file'>, search: string): boolean {
  return search !== '' && `${name} ${file}`.toLowerCase().includes(search.toLowerCase())
}

/** The part of a profile that has a function on its stacks which a search finds, from 0 to 1. */
export function foundShare(root: StackNode, search: string): number {
  const sum = (node: StackNode): number =>
    isFound(node, search) ? node.total : Array.from(node.callees.values(), sum).reduce((all, each) => all + each, 0)
  return search === '' || root.total === 0 ? 0 : sum(root) / root.total
}
