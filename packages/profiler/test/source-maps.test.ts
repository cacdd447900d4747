// @module-tag long
// @module-tag low-risk
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { promisify } from 'node:util'
import type { Frame } from '@stratakv/profiler/stacks'
import { type BuildOptions, build } from 'esbuild'
import { expect, it, onTestFinished } from 'vitest'

const source = join(import.meta.dirname, 'cpu', 'child', 'shop.ts')
const line = (await readFile(source, 'utf8')).split('\n').indexOf('function priceCart() {') + 1

async function bundle(name: string, options: BuildOptions) {
  // The space is escaped in the script's URL.
  const directory = await realpath(await mkdtemp(join(tmpdir(), 'source maps-')))
  onTestFinished(() => rm(directory, { recursive: true }))
  const file = join(directory, name)
  await build({
    entryPoints: [source],
    outfile: file,
    bundle: true,
    platform: 'node',
    target: 'node26',
    conditions: ['stratakv-source'],
    external: ['@datadog/pprof'],
    ...options,
  })
  return { directory, file }
}

async function expectInAllProfiles(args: string[], frame: Partial<Frame>) {
  const { stdout } = await promisify(execFile)(process.execPath, args)
  const found = (JSON.parse(stdout) as Frame[][]).map((frames) => frames.find(({ name }) => name === 'priceCart'))
  expect(found).toMatchObject([frame, frame, frame])
}

it('maps a minified ES module, with the heap sampler of @datadog/pprof', async () => {
  const { directory, file } = await bundle('app.mjs', { format: 'esm', minify: true, sourcemap: 'linked' })
  await symlink(join(import.meta.dirname, '../../../node_modules'), join(directory, 'node_modules'), 'junction')
  await expectInAllProfiles(['--enable-source-maps', file], { file: source, line })
})

it("maps minified CommonJS with an inline map, with the inspector's heap sampler", async () => {
  const { file } = await bundle('app.cjs', { format: 'cjs', minify: true, sourcemap: 'inline' })
  await expectInAllProfiles(['--enable-source-maps', file], { file: source, line })
})

it('uses the line table of the command without a flag', async () => {
  const { buildLineTable } = await import(new URL('../../stratakv/line-table.mjs', import.meta.url).href)
  const { directory, file } = await bundle('app.mjs', { format: 'esm', sourcemap: 'linked' })
  await writeFile(`${file}.lines`, buildLineTable(await readFile(`${file}.map`, 'utf8'), directory))
  await expectInAllProfiles([file], { file: relative('.', source).replaceAll('\\', '/'), line })
})

it('names the script if its maps are malformed', async () => {
  const { file } = await bundle('app.mjs', { format: 'esm', sourcemap: 'linked' })
  await writeFile(`${file}.map`, '{"version":3,"sources":[],"mappings":null}')
  await writeFile(`${file}.lines`, 'null\n')
  await expectInAllProfiles(['--enable-source-maps', file], { file })
})
