import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tableRows } from './markdown-table.ts'

const root = join(import.meta.dirname, '..')
const read = (path: string) => readFileSync(join(root, path), 'utf8')
const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }

describe('README.md', () => {
  it('names every package that is written, and no other', () => {
    const written = tableRows(read('docs/architecture.md'), '## Packages')
      .filter((row) => row.length === 4)
      .map(([, name]) => name!)
    const links = [...read('README.md').matchAll(/^\| \[`([^`]+)`\]\((?:packages\/)?([^)]+)\)/gm)]
    expect(links.map(([, , directory]) => directory!).sort()).toEqual(written.sort())
    for (const [, name, directory] of links)
      expect(name).toBe(directory === 'stratakv' ? directory : `@stratakv/${directory}`)
  })

  for (const page of ['README.md', 'CONTRIBUTING.md', 'docs/guides/getting-started.md']) {
    it(`${page} mentions only commands that exist`, () => {
      const mentioned = [...read(page).matchAll(/\bnpm (?:run )?([a-z:-]+)/g)].map(([, name]) => name!)
      for (const name of mentioned.filter((each) => each !== 'ci')) expect(Object.keys(scripts), page).toContain(name)
    })
  }
})
