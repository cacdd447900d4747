import { execFile, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'
import { StorageNode } from '@stratakv/server'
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

it('stratakv migrate api-v2 names a store that lacks the module, and changes nothing', { tags: 'long' }, async () => {
  const command = await bundleCli()
  await using first = await NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })
  await using node = await StorageNode.open({
    defaultApiVersion: 1,
    config: { 'storage.engine': 'memory', 'server.addr': '127.0.0.1:0', 'pd.endpoints': [first.pd] },
  })
  const { store } = await node.serve()
  const run = (...args: string[]) => promisify(execFile)(process.execPath, [command, ...args, '--pd', first.pd])

  const reason = `store ${node.store.storeId} (${store}) lacks the module api-migration: restart it with apiMigration()`
  const failure = { code: 1, stdout: '', stderr: `error: the migration cannot start:\n  ${reason}\n` }
  await expect(run('migrate', 'api-v2', '--check')).rejects.toMatchObject(failure)
  await expect(run('migrate', 'api-v2')).rejects.toMatchObject(failure)
  await run('put', 'key', 'value')
  expect(await run('migrate', 'api-v2', 'rollback')).toMatchObject({ stdout: 'the cluster uses API V1\n' })
})
