/**
 * Labels the strongly connected components of a graph: two nodes get the same label if each is reachable from the
 * other, so every cycle is within one component. `successors` maps every node to the targets of its edges.
 */
export function strongComponents(followers: ReadonlyMap<number, readonly number[]>): Map<number, number> {
  // Kosaraju's algorithm: search the transposed graph in reverse postorder of a forward search.
  const leaders = new Map<number, number[]>([...followers.keys()].map((node) => [node, []]))
  for (const [node, next] of followers) for (const follower of next) leaders.get(follower)!.push(node)
  const left: number[] = []
  const seen = new Set<number>()
  for (const start of followers.keys()) visit(start, followers, seen, (node) => left.push(node))
  const components = new Map<number, number>()
  const assigned = new Set<number>()
  for (const start of left.reverse()) visit(start, leaders, assigned, (node) => components.set(node, start))
  return components
}

/** Visits the unseen nodes reachable from `start`, depth first, and calls `onFinish` in postorder. */
function visit(
  start: number,
  edges: ReadonlyMap<number, readonly number[]>,
  seen: Set<number>,
  leave: (node: number) => void,
): void {
  if (seen.has(start)) return
  seen.add(start)
  // Use an explicit stack, because a long history would overflow the call stack.
  const path = [{ node: start, nextAt: 0 }]
  for (let place = path.at(-1); place !== undefined; place = path.at(-1)) {
    const next = edges.get(place.node)![place.nextAt++]
    if (next === undefined) {
      leave(place.node)
      path.pop()
    } else if (!seen.has(next)) {
      seen.add(next)
      path.push({ node: next, nextAt: 0 })
    }
  }
}
