// @module-tag long
// @module-tag low-risk
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { afterAll, describe, expect, it } from 'vitest'
// @ts-expect-error The build script has no type declarations.
import { bundlePages } from '../packages/dashboard/bundle.mjs'
import { makeExampleDirectory } from './markdown-examples.ts'

const root = join(import.meta.dirname, '..')
/** A bundle in the first directory finds the native addons, and one in the second finds no package at all. */
const [insideTree, outsideTree] = [makeExampleDirectory(root), mkdtempSync(join(tmpdir(), 'stratakv-bundle-'))]
afterAll(() => {
  for (const directory of [insideTree, outsideTree]) rmSync(directory, { recursive: true })
})

/** Does for the sources what the dashboard's build does for its package. */
const builtPages: Plugin = {
  name: 'built-pages',
  setup: ({ onLoad }) => onLoad({ filter: /built-pages\.ts$/ }, async () => ({ contents: (await bundlePages()).code })),
}

describe.each([
  ['cjs', 'app.cjs'],
  ['esm', 'app.mjs'],
] as const)('an application that esbuild has bundled as %s', (format, name) => {
  async function run(cwd: string, options: BuildOptions): Promise<string> {
    const outfile = join(cwd, name)
    const common = { bundle: true, platform: 'node', format, outfile, logLevel: 'error' } as const
    await build({ ...common, conditions: ['stratakv-source'], ...options })
    return (await promisify(execFile)(process.execPath, [outfile], { cwd })).stdout
  }

  it('runs an in-memory node without any package, and names one that a node on disk needs', async () => {
    const contents = `
      import { StorageNode } from '@stratakv/server'
      StorageNode.open({ config: { 'storage.engine': 'memory' } })
        .then((node) => node.raw.put('city', 'Ulm').then(() => node.close()))
        .then(() => StorageNode.open({ dataDir: 'data' }).catch((error) => console.log(error.message)))`
    const stdin = { contents, resolveDir: root }
    expect(await run(outsideTree, { stdin })).toContain('A bundle needs @stratakv/sqlite-engine installed')
  })

  it('serves from disk with all modules, if only the native addons are external', async () => {
    const entryPoints = [join(import.meta.dirname, 'bundled-app.mjs')]
    const output = await run(insideTree, {
      entryPoints,
      external: ['@datadog/pprof'],
      plugins: [builtPages],
    })
    expect(output).toBe('the bundled node works\n')
  })
})
