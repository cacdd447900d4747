import { below } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { seededRandom } from '../src/index.ts'
import { strongComponents } from '../src/strong-components.ts'

function reachable(from: number, followers: ReadonlyMap<number, readonly number[]>): Set<number> {
  const found = new Set([from])
  for (const node of found) for (const next of followers.get(node)!) found.add(next)
  return found
}

describe('strong components', () => {
  it('join two nodes exactly when each can be reached from the other', () => {
    const random = seededRandom(1)
    for (let round = 0; round < 300; round++) {
      const count = 1 + below(random, 12)
      const followers = new Map(
        Array.from({ length: count }, (_, node) => [
          node,
          Array.from({ length: below(random, 4) }, () => below(random, count)),
        ]),
      )
      const components = strongComponents(followers)
      for (const left of followers.keys()) {
        for (const right of followers.keys()) {
          const isMutual = reachable(left, followers).has(right) && reachable(right, followers).has(left)
          expect(components.get(left) === components.get(right), JSON.stringify([...followers])).toBe(isMutual)
        }
      }
    }
  })

  it('handle long chains', () => {
    const count = 200_000
    const followers = new Map(Array.from({ length: count }, (_, node) => [node, [(node + 1) % count]]))
    expect(new Set(strongComponents(followers).values()).size).toBe(1)
  })
})
