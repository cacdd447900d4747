// @module-tag low-risk
import { randomBelow } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { seededRandom } from '../src/index.ts'
import { stronglyConnectedComponents } from '../src/strongly-connected-components.ts'

function reachable(from: number, successors: ReadonlyMap<number, readonly number[]>): Set<number> {
  const found = new Set([from])
  for (const node of found) for (const next of successors.get(node)!) found.add(next)
  return found
}

describe('strong components', () => {
  it('join two nodes exactly when each can be reached from the other', () => {
    const random = seededRandom(1)
    for (let round = 0; round < 300; round++) {
      const count = 1 + randomBelow(random, 12)
      const successors = new Map(
        Array.from({ length: count }, (_, node) => [
          node,
          Array.from({ length: randomBelow(random, 4) }, () => randomBelow(random, count)),
        ]),
      )
      const components = stronglyConnectedComponents(successors)
      for (const left of successors.keys()) {
        for (const right of successors.keys()) {
          const isMutual = reachable(left, successors).has(right) && reachable(right, successors).has(left)
          expect(components.get(left) === components.get(right), JSON.stringify([...successors])).toBe(isMutual)
        }
      }
    }
  })

  it('handle long chains', { tags: 'long' }, () => {
    const count = 200_000
    const successors = new Map(Array.from({ length: count }, (_, node) => [node, [(node + 1) % count]]))
    expect(new Set(stronglyConnectedComponents(successors).values()).size).toBe(1)
  })
})
