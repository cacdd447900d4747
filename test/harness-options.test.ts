// @module-tag slow
// A run that drops one of its options would pass without having tested what was asked for.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

const [bench, chaos, sim] = ['bench/src/main.ts', 'conformance/src/chaos/main.ts', 'sim/src/main.ts']

function run(program: string, flags: string) {
  const args = ['--conditions=stratakv-source', '--import', './test/run-typescript.mjs', program, ...flags.split(' ')]
  return promisify(execFile)(process.execPath, args, { cwd: join(import.meta.dirname, '..') })
}

it.each([
  [chaos, '--clients nope --clients kv', "--clients has no 'nope'"],
  [chaos, '--seed 1 --seed 2', "got '1,2'"],
  [chaos, '--stores 1 --faults cut-off-from-pd', 'needs --stores 2'],
  [sim, '--kv --fault nope --fault kill', '--fault is given twice'],
  [sim, '--only', '--only needs --feature'],
])('%s rejects %s', async (program, flags, message) => {
  await expect(run(program, flags)).rejects.toMatchObject({ code: 2, stderr: expect.stringContaining(message) })
})

it('a benchmark fails if one word of --only selects nothing', async () => {
  const result = run(bench, 'leader-balance --quick --only 3-stores,nope')

  await expect(result).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringContaining('Failed: --only nope selected nothing.'),
  })
})

it('a benchmark accepts two words of --only that select the same case', async () => {
  const { stdout } = await run(bench, 'leader-balance --quick --only 3-stores,20ms')

  expect(stdout).toContain('time-to-balance/3-stores/20ms')
})
