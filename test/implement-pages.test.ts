// @module-tag low-risk
// @module-tag long
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { examplesIn, makeExampleDirectory } from './markdown-examples.ts'
import { tableRows } from './markdown-table.ts'

const root = join(import.meta.dirname, '..')
const pages = join(root, 'docs', 'implement')
const read = (...path: string[]) => readFileSync(join(root, ...path), 'utf8')

/** The interfaces in architecture.md that have a compliance suite. The row for `Clock`, `Random` has two of each. */
const interfaces = tableRows(read('docs', 'architecture.md'), '## Interfaces').flatMap(([names, , suites]) => {
  const suiteNames = codeIn(suites!)
  return codeIn(names!)
    .map((name, index) => ({ name, suite: suiteNames[index] }))
    .filter((name): name is { name: string; suite: string } => name.suite !== undefined)
})

function codeIn(cell: string): string[] {
  return cell.split(', ').filter((part) => part !== '')
}

/** `KvEngine` has the page kv-engine.md. */
const pageOf = (name: string) => `${name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '-').toLowerCase()}.md`

describe('implement your own', () => {
  it('finds the interfaces', () => {
    expect(interfaces.length).toBeGreaterThan(10)
  })

  it('has a page for every interface with a suite, and no other', () => {
    expect(readdirSync(pages).sort()).toEqual(['README.md', ...interfaces.map(({ name }) => pageOf(name))].sort())
  })

  const index = read('docs', 'implement', 'README.md')

  it('names every matcher that the suites require of a test runner', () => {
    const suites = join(root, 'packages', 'core', 'compliance')
    const sources = readdirSync(suites).map((file) => readFileSync(join(suites, file), 'utf8'))
    const used = new Set(
      sources.flatMap((source) =>
        [...source.matchAll(/\)\s*\.(to[A-Z]\w*|not|resolves|rejects)\b/g)].map(([, name]) => name!),
      ),
    )
    expect(used.size).toBeGreaterThan(2)
    for (const matcher of used) expect(index).toContain(`\`${matcher}\``)
  })

  for (const { name, suite } of interfaces) {
    it(`${name}: has a contract, common bugs, an example that calls the suite, and usage`, () => {
      const page = read('docs', 'implement', pageOf(name))
      for (const heading of ['## Contract', '## Bugs that the suite detects', '## Example', '## Usage']) {
        expect(page).toContain(`\n${heading}\n`)
      }
      expect(examplesIn(page).filter((code) => code.includes(`${suite}(`)).length).toBe(1)
      expect(index).toMatch(new RegExp(`\\| \\[\`${name}\`\\]\\(${pageOf(name)}\\) .*\`${suite}\``))
    })
  }
})

// Each example is a test file: importing it while tests are collected runs it as one.
const directory = makeExampleDirectory(root)
afterAll(() => rmSync(directory, { recursive: true }))
for (const page of readdirSync(pages)) {
  for (const [index, code] of examplesIn(read('docs', 'implement', page)).entries()) {
    const file = join(directory, `${page}-${index}.ts`)
    writeFileSync(file, code)
    describe(`${page}, example ${index + 1}`, async () => {
      await import(file)
    })
  }
}
