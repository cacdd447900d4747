import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const root = join(import.meta.dirname, '..')
const read = (path: string) => readFileSync(join(root, path), 'utf8')
const filesMatching = (...patterns: string[]) =>
  execFileSync('git', ['ls-files', '-co', '--exclude-standard', ...patterns], { cwd: root, encoding: 'utf8' })
    .split('\n')
    .filter((path) => path !== '' && existsSync(join(root, path)))

const { dependencyFields, publicEntryPoints, readPublished } = await import(join(root, 'tools/release/workspace.mjs'))
const manifests: { name: string; internal?: boolean }[] = (await readPublished()).map(
  ({ manifest }: { manifest: object }) => manifest,
)

// `npm run lint:packages` compiles the examples against the installed packages.
it('guides, READMEs and examples import only public entry points', () => {
  const entryPoints = new Set(manifests.flatMap(publicEntryPoints))
  const imports = filesMatching('*README.md', 'docs/*.md', 'examples/*.ts', 'examples/*.mjs').flatMap((path) =>
    [...read(path).matchAll(/(?:from |import ?\(?)['"](@stratakv\/[^'"]+)/g)].map(([, name]) => ({ path, name })),
  )
  expect(imports.length).toBeGreaterThan(100)
  expect(imports.filter(({ name }) => !entryPoints.has(name))).toEqual([])
})

it('internal packages say so, and are pinned exactly', () => {
  const internal = manifests.filter((manifest) => manifest.internal).map(({ name }) => name)
  for (const name of internal) expect(read(`packages/${name.split('/')[1]}/README.md`)).toContain('> **Internal.**')
  for (const path of filesMatching('*package.json')) {
    const manifest = JSON.parse(read(path))
    for (const field of dependencyFields)
      for (const name of internal) expect(manifest[field]?.[name] ?? '0.0.0', `${name} in ${path}`).toMatch(/^[\d.]+$/)
  }
})

it('guides and READMEs of public packages name no function or class that users cannot import', () => {
  const reported = new Set(filesMatching('api').flatMap((path) => read(path).match(/\w+/g) ?? []))
  const declared = filesMatching('packages/*/src/*.ts', 'packages/*/compliance/*.ts', 'wasm/src/*.ts').flatMap((path) =>
    [...read(path).matchAll(/^export (?:async )?(?:function\*?|class) (\w+[A-Z]\w*)/gm)].map(([, name]) => name!),
  )
  // The first is an RPC, and the second appears in a sample profile.
  const hidden = new Set(declared.filter((name) => !reported.has(name) && !['RawScan', 'burnCpu'].includes(name)))
  const sections = ['docs/guides', 'docs/implement', 'docs/reference']
  const pages = filesMatching('README.md', ...sections, 'packages/*/README.md', 'wasm/README.md')
  const mentions = pages
    .filter((path) => !read(path).includes('> **Internal.**'))
    .flatMap((path) => [...read(path).matchAll(/`(\w+)`/g)].map(([, name]) => ({ path, name: name! })))
  expect(mentions.filter(({ name }) => hidden.has(name))).toEqual([])
})
