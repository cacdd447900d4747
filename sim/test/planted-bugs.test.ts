import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { transform } from 'esbuild'
import { describe, expect, it } from 'vitest'
import { applyPlantedBug, codeChangesOf } from '../src/bugs/plant.ts'
import { plantedBugs } from '../src/bugs/planted-bugs.ts'
import { filesWithLimits, injectLimits, setLimits } from '../src/limits.ts'

const sourceOf = (file: string) => readFileSync(join(import.meta.dirname, '..', '..', 'packages', file), 'utf8')

describe('planted bugs', () => {
  it.each(plantedBugs)('$name applies to the sources', async (bug) => {
    for (const { file } of codeChangesOf(bug)) {
      const changed = applyPlantedBug(file, sourceOf(file), bug)
      expect(changed).not.toBe(sourceOf(file))
      await transform(changed, { loader: 'ts' })
    }
  })

  it('cannot be planted when the pattern has moved', () => {
    const bug = plantedBugs[0]!
    expect(() => applyPlantedBug(bug.file, 'something else', bug)).toThrow(/0 times/)
  })
})

describe('tiny limits', () => {
  const file = 'client/src/region-cache.ts'

  it('are all in the sources', () => {
    for (const each of filesWithLimits) expect(injectLimits(each, sourceOf(each))).not.toBe(sourceOf(each))
  })

  it('cannot be injected when a limit has moved', () => {
    expect(() => injectLimits(file, 'something else')).toThrow(/0 times/)
  })

  it('replace constants and defaults until the next seed', () => {
    const source = injectLimits(file, 'const maxRangeLoadCount = 128\nconst defaults = {\n  maxRegions: 1000,\n}')
    const read = new Function(`${source}\nreturn () => [maxRangeLoadCount, defaults.maxRegions]`)()
    setLimits({ [`${file}#maxRangeLoadCount`]: 1, [`${file}#maxRegions`]: 2 })
    expect(read()).toEqual([1, 2])
    setLimits({})
    expect(read()).toEqual([128, 1000])
  })
})
