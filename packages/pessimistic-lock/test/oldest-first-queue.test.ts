import { forSeeds } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { OldestFirstQueue, type QueueNode } from '../src/oldest-first-queue.ts'

it('agrees with a sorted array', async () => {
  await forSeeds(30, (_seed, random) => {
    const queue = new OldestFirstQueue<number>()
    const nodes: QueueNode<number>[] = []
    // For 500 steps, mostly adds, and sometimes removes the oldest node or a random one. Then drains the queue.
    for (let step = 0; step < 500 || nodes.length > 0; step++) {
      const [choice, value] = [random.uint32() % 5, random.uint32() % 1000]
      if (step < 500 && (choice > 1 || nodes.length === 0)) nodes.push(queue.add(value, BigInt(value)))
      else queue.remove(nodes.splice(choice === 0 ? value % nodes.length : 0, 1)[0]!)
      nodes.sort((left, right) => left.item - right.item)
      expect(queue.oldest).toBe(nodes[0]?.item)
    }
  })
})

it.each([
  { order: 'ascending', factor: 1, maxComparisons: 1 },
  { order: 'scattered', factor: 2531, maxComparisons: 2 * Math.log2(4096) },
])('needs $maxComparisons comparisons for each of 4,096 items in $order order', ({ factor, maxComparisons }) => {
  const queue = new OldestFirstQueue<number>()
  let operandCount = 0
  // A comparison calls `valueOf` on both of its operands.
  const counted = (value: number) => ({
    valueOf() {
      operandCount++
      return value
    },
  })
  const nodes = Array.from({ length: 4096 }, (_, index) => queue.add(index, counted((index * factor) % 4096) as never))
  while (queue.oldest !== undefined) queue.remove(nodes[queue.oldest]!)
  const comparisonCount = operandCount / 2
  expect(comparisonCount / nodes.length).toBeLessThanOrEqual(maxComparisons)
})
