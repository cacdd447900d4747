// @module-tag slow
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { examplesIn, makeExampleDirectory } from './markdown-examples.ts'

const root = join(import.meta.dirname, '..')
const readmes = execFileSync(
  'git',
  ['ls-files', '-co', '--exclude-standard', '*README.md', 'docs/guides/*.md', 'docs/index.md'],
  {
    cwd: root,
    encoding: 'utf8',
  },
)
  .split('\n')
  // The pages below docs/implement are test files: implement-pages.test.ts runs them as such.
  .filter((path) => path !== '' && !path.startsWith('docs/implement/'))
  // Git still lists a deleted file until its removal is staged.
  .filter((path) => existsSync(join(root, path)))

const directory = makeExampleDirectory(root)
const workingDirectory = process.cwd()
// Some examples write to ./data.
beforeAll(() => process.chdir(directory))
afterAll(() => {
  process.chdir(workingDirectory)
  rmSync(directory, { recursive: true })
})

const { readmeExample } = await import(join(root, 'tools', 'packages', 'readme-example.mjs'))

/** The TypeScript examples of a page. A package's README also starts with one in JavaScript. */
function examplesOf(path: string): string[] {
  const isPublicPackage =
    /^(packages\/[^/]+|wasm)\/README\.md$/.test(path) &&
    !JSON.parse(readFileSync(join(root, path, '..', 'package.json'), 'utf8')).internal
  const first = isPublicPackage ? readmeExample(join(root, path)) : undefined
  const others = examplesIn(readFileSync(join(root, path), 'utf8'))
  return [...new Set<string>(first?.language === 'js' ? [first.code, ...others] : others)]
}

describe('README examples run', () => {
  for (const path of readmes) {
    for (const [index, code] of examplesOf(path).entries()) {
      it(`${path}, example ${index + 1}`, async () => {
        // Imports are cached, so each example needs a file name of its own.
        const file = join(directory, `${path.replaceAll('/', '-')}-${index}.ts`)
        writeFileSync(file, code)
        // A top-level await in the example finishes before the import does; what it throws fails the test.
        expect(await import(file)).toBeDefined()
      })
    }
  }
})
