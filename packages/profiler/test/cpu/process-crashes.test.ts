// @module-tag low-risk
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import { expect, it } from 'vitest'

/** Runs the first script in a separate process, because the bugs under test crash the process. Returns what it prints. */
async function runChild(...names: string[]): Promise<unknown> {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-workers-'))
  try {
    // Loading only the files that the workers need is faster than loading everything 200 times.
    await build({
      entryPoints: names.map((name) => join(import.meta.dirname, 'child', `${name}.ts`)),
      outdir: directory,
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node26',
      conditions: ['stratakv-source'],
      external: ['@datadog/pprof'],
      logLevel: 'warning',
    })
    await writeFile(join(directory, 'package.json'), '{"type":"module"}')
    const { stdout } = await promisify(execFile)(process.execPath, [join(directory, `${names[0]}.js`)])
    return JSON.parse(stdout)
  } finally {
    await rm(directory, { recursive: true })
  }
}

it('starts, profiles and stops 200 workers', { tags: ['long'] }, async () => {
  expect(await runChild('many-workers', 'burning-worker')).toEqual({ endedCount: 200, hasWork: true })
})

it.runIf(process.platform === 'linux')('ends the sampling thread before the process exits', async () => {
  expect(await runChild('exiting')).toEqual({ before: 1, after: 0 })
})
