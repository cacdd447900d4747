import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { commentExamples } from './comment-examples.ts'

const root = join(import.meta.dirname, '..')
const read = (path: string) => readFileSync(join(root, path), 'utf8')
const { files, isPage, packages, exampleColumns } = await import(join(root, 'tools/site/pages.mjs'))
const { importedPackages } = await import(join(root, 'tools/packages/readme-example.mjs'))
const publicPackages = (packages as { name: string; directory: string; internal?: boolean }[]).filter(
  ({ internal }) => !internal,
)

/** Program output and byte layouts are `text` or have no language. They cannot be rewrapped, and may scroll. */
const codeBlocks = (files as string[])
  .filter(isPage)
  .flatMap((path) =>
    [...read(path).matchAll(/^( *)```(\w*).*\n([\s\S]*?)^\1```$/gm)]
      .filter(([, , language]) => !['', 'text', 'chart'].includes(language!))
      .map(([, indent, , code]) => ({ path, code: code!.replaceAll(new RegExp(`^${indent}`, 'gm'), '') })),
  )

const examples = [...codeBlocks, ...commentExamples]

it('finds the examples of the site', () => {
  expect(codeBlocks.length).toBeGreaterThan(100)
  expect(commentExamples.length).toBeGreaterThan(10)
})

it(`examples have at most ${exampleColumns} columns`, () => {
  const isTooWide = (line: string) => line.length > exampleColumns
  const wide = examples.flatMap(({ path, code }) =>
    code
      .split('\n')
      .filter(isTooWide)
      .map((line) => `${path}: ${line}`),
  )
  expect(wide).toEqual([])
})

it('examples import only those of our packages that a reader can install', () => {
  const isPrivate = (name: string) => name.startsWith('@stratakv') && !publicPackages.some((each) => each.name === name)
  const imports = examples.flatMap(({ path, code }) =>
    importedPackages(code)
      .filter(isPrivate)
      .map((name: string) => `${path}: ${name}`),
  )
  expect(imports).toEqual([])
})
