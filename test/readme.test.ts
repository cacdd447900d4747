import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..')
const read = (path: string) => readFileSync(join(root, path), 'utf8')
const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }

describe('README.md', () => {
  for (const page of ['README.md', 'CONTRIBUTING.md', 'docs/guides/getting-started.md']) {
    it(`${page} mentions only commands that exist`, () => {
      const mentioned = [...read(page).matchAll(/\bnpm (?:run )?([a-z:-]+)/g)].map(([, name]) => name!)
      for (const name of mentioned.filter((each) => each !== 'ci' && each !== 'install'))
        expect(Object.keys(scripts), page).toContain(name)
    })
  }
})
