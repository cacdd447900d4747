import { seededRandom } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { plantedBugs } from '../src/bugs/planted-bugs.ts'
import { allFeatures } from '../src/features/all.ts'
import { type FeatureSelection, selectFeatures } from '../src/features/select-features.ts'

const draw = (seed: number, choice: FeatureSelection = {}) => selectFeatures(allFeatures, seededRandom(seed), choice)
const namesOf = (seed: number, choice?: FeatureSelection) => draw(seed, choice).map(({ name }) => name)
const seeds = Array.from({ length: 200 }, (_, at) => at + 1)

describe('the features of a seed', () => {
  it('include a workload, faults and all requirements, and nothing that is excluded', () => {
    for (const features of seeds.map((seed) => draw(seed))) {
      const has = (name: string) => features.some((feature) => feature.name === name)
      expect(features.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['workload', 'faults']))
      expect(features.flatMap(({ requires = [] }) => requires).filter((name) => !has(name))).toEqual([])
      expect(features.flatMap(({ excludes = [] }) => excludes).filter(has)).toEqual([])
    }
  })

  it('cover every feature within 200 seeds', () => {
    expect(new Set(seeds.flatMap((seed) => namesOf(seed))).size).toBe(allFeatures.length)
  })

  it('can be forced and forbidden', () => {
    expect(namesOf(1, { features: ['merges'], only: true })).toEqual(['splits', 'merges'])
    expect(seeds.flatMap((seed) => namesOf(seed, { without: ['splits'] }))).not.toContain('merges')
    expect(() => draw(1, { features: ['merges'], without: ['splits'] })).toThrow(/conflicts/)
    expect(() => draw(1, { features: ['mergers'] })).toThrow(/unknown feature mergers/)
  })

  it('exist for every planted bug', () => {
    for (const { seedOptions } of plantedBugs) expect(() => draw(1, seedOptions)).not.toThrow()
  })
})
