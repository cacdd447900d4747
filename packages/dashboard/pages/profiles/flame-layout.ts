import type { ProfileDelta } from '@stratakv/profiler/internal'
import type { StackNode } from '@stratakv/profiler/stacks'

/** A call tree node. The `ProfileDelta` fields are present only when two profiles are compared. */
export type FlameNode = StackNode & Partial<ProfileDelta>

/** One box of the flame graph, which represents a function call. Callers are drawn above their callees. */
export interface FlameBox {
  /** Identifies the call path from the root. Stable across page reloads. */
  readonly id: string
  readonly node: FlameNode
  /** 0 for the root. */
  readonly depth: number
  /** Left edge and width, as fractions (0 to 1) of the graph's width. */
  readonly left: number
  readonly width: number
  /** Index of the caller's box, or `undefined` for the root. */
  readonly callerIndex: number | undefined
}

/** Minimum width of a box, as a fraction of the graph's width. Narrower boxes are omitted. */
const minWidth = 0.001

/** ID of the root box. */
export const rootId = '0'

/**
 * Lays out a call tree. Callees are ordered by size, largest on the left.
 *
 * @param zoom ID of the box to zoom in on. That box and its callers get the full width. Ignored if there is no such
 * box.
 */
export function flameLayout(root: FlameNode, zoom = rootId): FlameBox[] {
  const path = pathTo(root, zoom) ?? []
  const boxes: FlameBox[] = [{ id: rootId, node: root, depth: 0, left: 0, width: 1, callerIndex: undefined }]
  for (const { id, node } of path) {
    boxes.push({ id, node, depth: boxes.length, left: 0, width: 1, callerIndex: boxes.length - 1 })
  }
  // Breadth-first: each box appends its callees to the list being iterated.
  for (let index = boxes.length - 1; index < boxes.length; index++) {
    const { id, node, depth, left, width } = boxes[index]!
    let calleeLeft = left
    for (const [key, callee] of sortedCallees(node)) {
      const calleeWidth = node.total === 0 ? 0 : (callee.total / node.total) * width
      if (calleeWidth < minWidth) break
      boxes.push({
        id: hashCallPath(id, key),
        node: callee,
        depth: depth + 1,
        left: calleeLeft,
        width: calleeWidth,
        callerIndex: index,
      })
      calleeLeft += calleeWidth
    }
  }
  return boxes
}

function sortedCallees({ callees }: FlameNode): [string, FlameNode][] {
  return [...callees].sort(([, left], [, right]) => right.total - left.total)
}

/** Returns the call path to a box, excluding the root, or `undefined` if there is no box with that ID. */
function pathTo(node: FlameNode, targetId: string, id = rootId): { id: string; node: FlameNode }[] | undefined {
  if (id === targetId) return []
  for (const [key, callee] of node.callees) {
    const calleeId = hashCallPath(id, key)
    const rest = pathTo(callee, targetId, calleeId)
    if (rest !== undefined) return [{ id: calleeId, node: callee }, ...rest]
  }
  return undefined
}

/** Hashes a call path (32-bit FNV-1a), because the path itself would be too long for a URL. */
function hashCallPath(callerId: string, key: string): string {
  let hash = 0x811c9dc5
  for (const character of `${callerId} ${key}`) hash = Math.imul(hash ^ character.codePointAt(0)!, 0x01000193)
  return (hash >>> 0).toString(36)
}

/** Keyboard navigation directions. */
export type FlameDirection = 'caller' | 'callee' | 'previous' | 'next' | 'first'

/** Returns the index of the box next to `boxes[index]` in the given direction, or `index` if there is none. */
export function findNeighborBox(boxes: readonly FlameBox[], index: number, direction: FlameDirection): number {
  const { depth, callerIndex } = boxes[index]!
  if (direction === 'first') return 0
  if (direction === 'caller') return callerIndex ?? index
  if (direction === 'callee') {
    const callee = boxes.findIndex((box) => box.callerIndex === index)
    return callee < 0 ? index : callee
  }
  // Boxes of the same depth are adjacent in the list.
  const neighbor = direction === 'next' ? index + 1 : index - 1
  return boxes[neighbor]?.depth === depth ? neighbor : index
}

/** Whether a function's name or file contains the search string, ignoring case. */
export function matchesSearch({ name, file }: Pick<StackNode, 'name' | 'file'>, search: string): boolean {
  return search !== '' && `${name} ${file}`.toLowerCase().includes(search.toLowerCase())
}

/** Returns the fraction of a profile whose stacks contain a matching function. */
export function matchedFraction(root: StackNode, search: string): number {
  const matchedTotal = (node: StackNode): number =>
    matchesSearch(node, search)
      ? node.total
      : Array.from(node.callees.values(), matchedTotal).reduce((sum, value) => sum + value, 0)
  return search === '' || root.total === 0 ? 0 : matchedTotal(root) / root.total
}
