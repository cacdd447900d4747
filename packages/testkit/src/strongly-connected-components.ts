/**
 * Labels the strongly connected components of a graph: two nodes get the same label if each is reachable from the
 * other, so every cycle is within one component. `successors` maps every node to the targets of its edges.
 */
export function stronglyConnectedComponents(successors: ReadonlyMap<number, readonly number[]>): Map<number, number> {
  // Kosaraju's algorithm: search the transposed graph in reverse postorder of a forward search.
  const predecessors = new Map<number, number[]>([...successors.keys()].map((node) => [node, []]))
  for (const [node, next] of successors) for (const successor of next) predecessors.get(successor)!.push(node)
  const postOrder: number[] = []
  const seen = new Set<number>()
  for (const start of successors.keys()) visit(start, successors, seen, (node) => postOrder.push(node))
  const components = new Map<number, number>()
  const assigned = new Set<number>()
  for (const start of postOrder.reverse()) visit(start, predecessors, assigned, (node) => components.set(node, start))
  return components
}

/** Visits the unseen nodes reachable from `start`, depth first, and calls `onFinish` in postorder. */
function visit(
  start: number,
  edges: ReadonlyMap<number, readonly number[]>,
  seen: Set<number>,
  onFinish: (node: number) => void,
): void {
  if (seen.has(start)) return
  seen.add(start)
  // Use an explicit stack, because a long history would overflow the call stack.
  const stack = [{ node: start, nextEdgeIndex: 0 }]
  for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
    const next = edges.get(frame.node)![frame.nextEdgeIndex++]
    if (next === undefined) {
      onFinish(frame.node)
      stack.pop()
    } else if (!seen.has(next)) {
      seen.add(next)
      stack.push({ node: next, nextEdgeIndex: 0 })
    }
  }
}
