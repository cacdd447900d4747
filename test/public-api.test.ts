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
const entryPoints = new Set<string>(manifests.flatMap(publicEntryPoints))
/** The text of each entry point's section in the API reports. */
const reports = new Map(
  filesMatching('api')
    .flatMap((path) => read(path).split(/^## /m).slice(1))
    .map((section) => [section.slice(0, section.indexOf('\n')), section]),
)

// `node tools/run.mjs packages/lint.mjs` compiles the examples against the installed packages.
it('guides, READMEs and examples import only public entry points', () => {
  const imports = filesMatching('*README.md', 'docs/*.md', 'examples/*.ts', 'examples/*.mjs').flatMap((path) =>
    [...read(path).matchAll(/(?:from |import ?\(?)['"](@stratakv\/[^'"]+)/g)].map(([, name]) => ({ path, name })),
  )
  expect(imports.length).toBeGreaterThan(100)
  expect(imports.filter(({ name }) => !entryPoints.has(name!))).toEqual([])
})

it('every entry point that a package imports has an API report, except the generated messages', () => {
  const imported = filesMatching('packages/*/src/*.ts', 'wasm/src/*.ts').flatMap((path) =>
    [...read(path).matchAll(/(?:from |import\()'(@stratakv\/[^']+)'/g)].map(([, name]) => name!),
  )
  const isGenerated = (name: string) =>
    existsSync(join(root, `${name.replace('@stratakv/proto/', 'packages/proto/src/gen/').replaceAll('-', '_')}.ts`))
  expect(imported).toContain('@stratakv/core/internal')
  expect([...new Set(imported)].filter((name) => !reports.has(name) && !isGenerated(name))).toEqual([])
})

it('every package that users are told to install has a public entry point, and so a reference', () => {
  const installed = filesMatching('*README.md', 'docs/*.md')
    .flatMap((path) => read(path).match(/npm install .*/g) ?? [])
    .flatMap((command) => command.match(/@stratakv\/[\w-]+/g) ?? [])
  const withoutReference = manifests.filter((manifest) => publicEntryPoints(manifest).length === 0)
  expect(installed).toContain('@stratakv/kv')
  expect(withoutReference.map(({ name }) => name).filter((name) => installed.includes(name))).toEqual([])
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
  const reported = new Set([...entryPoints].flatMap((name) => reports.get(name)?.match(/\w+/g) ?? []))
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
