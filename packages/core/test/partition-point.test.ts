import { expect, it } from 'vitest'
import { partitionPoint } from '../src/partition-point.ts'

it.each([0, 1, 2, 7, 8])('finds every point among %i items', (count) => {
  for (let point = 0; point <= count; point++) expect(partitionPoint(count, (index) => index < point)).toBe(point)
})
