// @module-tag slow
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { formatKeyspaces } from '../src/keyspace-command.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

it('shows keyspaces with their config', () => {
  const created = { created_at: 1_800_000_000 }
  expect(
    formatKeyspaces([
      { id: 0, name: 'DEFAULT', state: 'ENABLED', ...created },
      { id: 12, name: 'orders', state: 'DISABLED', ...created, config: { owner: 'ann', team: 'shop' } },
    ]),
  ).toBe(`ID  NAME     STATE     CREATED     CONFIG
0   DEFAULT  enabled   2027-01-15
12  orders   disabled  2027-01-15  owner=ann team=shop
`)
})

it('`stratakv keyspace` creates and changes keyspaces of a running cluster', async () => {
  const command = await bundleCli()
  await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory'] })
  const run = async (...flags: string[]) => {
    const all = ['keyspace', ...flags, '--pd', node.pd, '--json']
    const { stdout } = await promisify(execFile)(process.execPath, [command, ...all])
    return JSON.parse(stdout)
  }
  expect(await run('create', 'orders', 'team=shop')).toMatchObject([
    { id: 1, name: 'orders', config: { team: 'shop' } },
  ])
  await expect(run('create', 'orders')).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining('keyspace already exists: orders'),
  })
  await run('config', 'orders', 'team=', 'owner=ann')
  await run('disable', 'orders')
  expect(await run('list')).toMatchObject([
    { id: 0, name: 'DEFAULT', state: 'ENABLED' },
    { id: 1, name: 'orders', state: 'DISABLED', config: { owner: 'ann' } },
  ])
  await run('limit', 'orders', '--size', '1GiB', '--write', '1MiB')
  await run('limit', 'orders', '--write', 'none')
  expect(await run('usage')).toMatchObject([
    { name: 'DEFAULT' },
    { name: 'orders', sizeBytes: 0, limits: { size: 2 ** 30 } },
    { name: '(TiDB)' },
  ])
  await expect(run('tombstone', 'orders')).rejects.toMatchObject({ code: 1 })
  await expect(run('delete', 'orders')).rejects.toMatchObject({ stderr: expect.stringContaining('pass --yes') })
  expect(await run('delete', 'orders', '--yes')).toMatchObject([{ state: 'TOMBSTONE' }])
})
