// @module-tag low-risk
// @module-tag long
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fuzz, tryInput } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { targets } from '../src/targets.ts'

const root = join(import.meta.dirname, '..', '..')
const corpus = join(root, 'fuzz', 'corpus')
/** Enough for a smoke test of a target and its decoder. `npm run fuzz` runs millions. */
const runCount = 3000

describe('fuzz targets', () => {
  it('are all listed, and none twice', () => {
    const directories = readdirSync(join(root, 'packages')).map((name) => join(root, 'packages', name, 'test'))
    const files = [...directories, join(root, 'wasm', 'test')]
      .filter((directory) => existsSync(directory))
      .flatMap((directory) => readdirSync(directory).filter((name) => name.endsWith('.fuzz.ts')))
    const list = readFileSync(join(root, 'fuzz', 'src', 'targets.ts'), 'utf8')
    for (const file of files) expect(list).toContain(`/${file}'`)
    expect(new Set(targets.map(({ name }) => name)).size).toBe(targets.length)
  })

  it('replay every directory of the regression corpus', () => {
    const directories = readdirSync(corpus).flatMap((group) =>
      readdirSync(join(corpus, group)).map((name) => `${group}/${name}`),
    )
    expect(targets.map(({ name }) => name)).toEqual(expect.arrayContaining(directories))
  })

  for (const target of targets) {
    // The samples of protobuf messages are made from their definitions, which buf reads.
    const tags = target.name.startsWith('proto/') ? ['tools'] : []
    it(`${target.name} decodes or rejects every input, including the regression corpus`, { tags }, () => {
      const report = fuzz(target, { seed: 7, runCount })
      expect(report.acceptedCount).toBeGreaterThan(0)
      const directory = join(corpus, ...target.name.split('/'))
      if (!existsSync(directory)) return
      for (const file of readdirSync(directory)) tryInput(target, Uint8Array.from(readFileSync(join(directory, file))))
    })
  }
})
