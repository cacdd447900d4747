// @module-tag tools
// @module-tag low-risk
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { bundledKv, temporaryDirectory } from './support/opener.ts'

const runtimes = join(import.meta.dirname, '../../../tools/runtimes.mjs')

it.each([
  ['Node.js', 'node:test', ['--test']],
  ['Deno', 'node:test', [runtimes, 'deno', 'test', '--allow-all', '--no-check', '--no-lock']],
  ['Bun', 'bun:test', [runtimes, 'bun', 'test']],
])('the test runner of %s does not crash if a test does not await close', async (_, testModule, args) => {
  const directory = temporaryDirectory()
  const path = join(directory, 'close.test.mjs')
  const source = `import { test } from '${testModule}'
    import { open } from '${pathToFileURL(await bundledKv())}'
    test('close', async () => {
      const db = await open('data')
      await db.set(['a'], 1)
      void db.close()
    })`
  writeFileSync(path, source)
  const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' }
  // A use of freed memory crashes only some runs. The native file backend takes part if it has been built.
  for (let run = 0; run < 10; run++) {
    const result = spawnSync(process.execPath, [...args, path], { cwd: directory, env, encoding: 'utf8' })
    expect(result.status, result.stdout + result.stderr).toBe(0)
  }
})
