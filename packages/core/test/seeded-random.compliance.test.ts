import { seededRandom } from '@stratakv/core'
import { randomCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'

const t = { describe, it, expect }

describe('seeded RNG', () => randomCompliance(t, { create: () => seededRandom(42), repeatable: true }))
describe('seeded RNG with seed 0', () => randomCompliance(t, { create: () => seededRandom(0), repeatable: true }))
describe('forked RNG', () => randomCompliance(t, { create: () => seededRandom(42).fork('disk'), repeatable: true }))
describe('RNGs with consecutive seeds', () => {
  let seed = 0
  randomCompliance(t, { create: () => seededRandom(seed++) })
})
