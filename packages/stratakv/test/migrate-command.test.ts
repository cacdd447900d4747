import { spawnSync } from 'node:child_process'
import { expect, it, onTestFinished } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

it('stratakv migrate api-v2 --check does not start the migration', { tags: 'long' }, async () => {
  const command = await bundleCli()
  const node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })
  onTestFinished(async () => void (await node.stop('SIGTERM')))
  const run = (...args: string[]) =>
    spawnSync(process.execPath, [command, ...args, '--pd', node.pd], { encoding: 'utf8' })

  expect(run('migrate', 'api-v2', '--check')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('can be migrated'),
  })
  // Stores reject transactions from the start of a migration.
  expect(run('put', 'key', 'value')).toMatchObject({ status: 0, stderr: '' })
})
