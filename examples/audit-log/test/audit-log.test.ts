// @module-tag low-risk
// @module-tag slow
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { defaultModules, StorageNode } from '@stratakv/server'
import { statusServer } from '@stratakv/status-server'
import { auditLog } from '@stratakv-examples/audit-log'
import { expect, it, onTestFinished } from 'vitest'

const anyPort = '127.0.0.1:0'

/** Checks a node that was started with `audit-log.max-entries = 2`. */
async function expectAudited(pd: string, status: string): Promise<void> {
  const get = (path: string) => fetch(`http://${status}${path}`)
  const setMaxEntries = (value: number) =>
    fetch(`http://${status}/config`, { method: 'POST', body: JSON.stringify({ 'audit-log.max-entries': value }) })
  await using client = await connect({ pd: [pd], requestSource: 'billing' })
  await client.raw.put('a', '1')
  await client.raw.put('b', '2')
  await client.raw.get('a')
  await client.raw.delete('a')

  const entry = { unixMs: expect.any(Number), peer: expect.stringContaining('127.0.0.1'), source: 'billing' }
  expect(await (await get('/audit-log')).json()).toEqual([
    { ...entry, method: 'RawPut' },
    { ...entry, method: 'RawDelete' },
  ])
  expect(await (await get('/metrics')).text()).toContain('audit_log_entries_total{method="RawPut"} 2\n')
  expect(await (await get('/config')).json()).toMatchObject({ 'audit-log': { 'max-entries': 2 } })

  expect(await (await setMaxEntries(0)).text()).toBe(
    'invalid value 0 for configuration key audit-log.max-entries: expected an integer from 1 to 100000\n',
  )
  expect((await setMaxEntries(1)).status).toBe(200)
  await client.raw.put('c', '3')
  expect(await (await get('/audit-log')).json()).toEqual([{ ...entry, method: 'RawPut' }])
}

it('has its own config key, route and metric', async () => {
  await using node = await StorageNode.open({
    defaultApiVersion: 1,
    modules: [...defaultModules(), statusServer(), auditLog()],
    config: {
      'server.addr': anyPort,
      'server.status-addr': anyPort,
      'embedded-pd.addr': anyPort,
      'storage.engine': 'memory',
      'audit-log.max-entries': 2,
    },
  })
  const { pd, status } = await node.serve()
  await expectAudited(pd, status!)
  await node.txn((txn) => txn.put('embedded', 'write'))
  expect(node.module(auditLog()).entries()).toMatchObject([{ method: 'KvPrewrite' }])
})

it('works as a plugin of the stratakv command', { tags: ['long'] }, async () => {
  const { resolve } = createRequire(import.meta.url)
  // In StrataKV's repository, tests run on the sources.
  const mains = ['src/main.ts', 'dist/main.js'].map((path) => join(dirname(resolve('stratakv/package.json')), path))
  const directory = await mkdtemp(join(tmpdir(), 'audit-log-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const configFile = join(directory, 'stratakv.toml')
  await writeFile(configFile, '[audit-log]\nmax-entries = 2\n')
  const args = ['server', '--plugin', resolve('@stratakv-examples/audit-log'), '--config', configFile, '--memory']
  const ports = ['--addr', '--status-addr', '--pd-addr'].flatMap((flag) => [flag, anyPort])
  const child = spawn(process.execPath, [...process.execArgv, mains.find(existsSync)!, ...args, ...ports])
  const exited = once(child, 'exit')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await exited
  })

  const [pd, status] = await new Promise<string[]>((resolve, reject) => {
    let output = ''
    const onOutput = (chunk: Buffer) => {
      output += chunk
      const addresses = [/placement driver +(\S+)\s/, /http:\/\/(\S+)\/dashboard/].map(
        (pattern) => pattern.exec(output)?.[1],
      )
      if (addresses.every((address) => address !== undefined)) resolve(addresses)
    }
    child.stdout.on('data', onOutput)
    child.stderr.on('data', onOutput)
    child.on('close', () => reject(new Error(output)))
  })
  await expectAudited(pd!, status!)
})
