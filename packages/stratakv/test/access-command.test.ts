/** @module-tag long */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import { StorageNode } from '@stratakv/server'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { standardModules } from '../src/node-modules.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

const cwd = mkdtempSync(join(tmpdir(), 'stratakv-access-'))
const pathOf = (name: string) => join(cwd, 'tls', name)

/** Resolves to the output, which begins with `failed` if the exit code is not 0. */
async function run(...args: string[]): Promise<string> {
  const command = [await bundleCli(), ...args]
  return new Promise((resolve) => {
    execFile(process.execPath, command, { cwd }, (error, stdout, stderr) =>
      resolve(`${error ? 'failed: ' : ''}${stdout}${stderr}`),
    )
  })
}

beforeAll(async () => {
  await run('cert', 'ca')
  await Promise.all([
    run('cert', 'node', 'node', '--host', '127.0.0.1', '--days', '20'),
    run('cert', 'client', 'alice', 'bob', 'shop', 'nightly'),
  ])
})
afterAll(() => rmSync(cwd, { recursive: true }))

async function serve(config: object = {}) {
  const node = await StorageNode.open({
    modules: standardModules().filter(({ name }) => name !== 'profiler'),
    config: {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'server.status-addr': '',
      'embedded-pd.addr': '127.0.0.1:0',
      'security.ca-path': pathOf('ca.pem'),
      'security.cert-path': pathOf('node.pem'),
      'security.key-path': pathOf('node.key'),
      'security.access-control.enable': true,
      ...config,
    },
  })
  const { pd } = await node.serve()
  const as = (name: string, line: string) =>
    run(
      ...line.split(' '),
      '--pd',
      pd,
      '--ca-path',
      pathOf('ca.pem'),
      '--cert-path',
      pathOf(`${name}.pem`),
      '--key-path',
      pathOf(`${name}.key`),
    )
  return Object.assign(node, { as, pdAddress: pd })
}

it('grants, explains and revokes, and replaces a lost administrator', async () => {
  await using node = await serve()
  const { as } = node
  expect(await as('alice', 'access list')).toMatch(/^failed: error: permission denied/)
  expect(await as('node', 'access grant alice admin')).toBe('alice has admin\n')
  expect(await as('alice', 'access grant shop write')).toContain('needs --keyspace')
  expect(await as('alice', 'access grant shop write --keyspace shop')).toContain('a keyspace that exists')
  expect(await as('alice', 'access grant shop write --keyspace shop --create')).toBe('shop has write on shop\n')
  expect(await as('shop', 'put a 1 --keyspace shop')).not.toContain('failed')
  expect(await as('shop', 'access grant shop admin')).toMatch(/^failed: error: permission denied/)
  expect(await as('alice', 'access explain shop write --keyspace shop')).toMatch(
    /^allowed\nshop has the role write on shop/,
  )
  expect(await as('alice', 'access explain shop RawGet --keyspace DEFAULT')).toMatch(/^failed: denied\n/)
  expect(await as('alice', 'access revoke shpo')).toContain('nothing to revoke')
  for (const line of ['grant node read --keyspace shop', 'revoke node'])
    expect(await as('alice', `access ${line}`)).toMatch(/^failed: .*node is a member on/)
  expect(await as('alice', 'access explain node write')).toMatch(/^allowed\nnode is a member on/)
  expect(await run('access', 'list', '--pd', node.pdAddress)).toContain('may require TLS')
  expect(await as('alice', 'locks --abort shop')).toBe('removed 0 locks\n')

  const token = await as('alice', 'dashboard token')
  await as('node', 'access grant bob admin')
  expect(await as('node', 'access revoke alice')).toContain('alice has no grants')
  expect(await as('alice', 'access list')).toContain('permission denied')
  expect(await as('bob', 'dashboard token')).not.toBe(token)
  expect(JSON.parse(await as('bob', 'access list --json'))).toEqual({
    mode: 'enforce',
    grants: [
      { identity: 'bob', role: 'admin' },
      { identity: 'shop', role: 'write', keyspace: 'shop' },
    ],
  })
})

it('backs up the grants with the role backup, and restores them by keyspace name', async () => {
  await using source = await serve()
  await source.as('node', 'access grant nightly backup')
  await source.as('node', 'access grant shop write --keyspace shop --create')
  await source.as('shop', 'put a 1 --keyspace shop')
  expect(await source.as('nightly', 'backup monday')).not.toContain('failed')

  await using target = await serve()
  await target.as('node', 'access grant nightly read --keyspace other --create')
  await target.as('node', 'access revoke nightly')
  expect(await target.as('node', 'access restore monday')).toContain('no keyspace shop')
  expect(await target.as('node', 'restore monday')).toContain('stratakv access restore')
  expect(await target.as('node', 'access restore monday')).toBe(
    'nightly keeps its current grants\nshop gets write on shop\n',
  )
  expect(await target.as('shop', 'get a --keyspace shop')).toBe('1\n')
})

it('enforces only once every node has access control', async () => {
  const isOff = { 'security.access-control.enable': false }
  await using pd = await serve()
  await pd.as('node', 'access mode audit')
  {
    await using _store = await serve({ ...isOff, 'pd.endpoints': [pd.pdAddress] })
    expect(await pd.as('alice', 'access mode enforce')).toMatch(/^failed: .* runs without access control/)
  }
  expect(await pd.as('node', 'access mode enforce')).toContain('--force')
  expect(await pd.as('node', 'access mode enforce --force')).toContain('mode: enforce')
  expect(await pd.as('alice', 'access mode audit')).toContain('permission denied')
})

it('warns before a certificate expires', async () => {
  await using node = await serve()
  const { findings } = JSON.parse((await node.as('node', 'doctor --json')).replace(/^failed: /, ''))
  expect(findings.map(({ code }: { code: string }) => code)).toEqual(Array(3).fill('CERTIFICATE_EXPIRES'))
  const security = { caPath: pathOf('ca.pem'), certPath: pathOf('node.pem'), keyPath: pathOf('node.key') }
  const { text } = await sendHttpRequest({
    address: node.pdAddress,
    method: 'GET',
    path: '/metrics',
    security,
    timeoutMs: 60_000,
  })
  expect(text).toMatch(/^stratakv_certificate_expiry_timestamp_seconds\{certificate="node"\} \d{10}$/m)
})

it('sets up a playground, whose banner has commands that work, but not the dashboard token', async () => {
  const flags = ['--access-control', '--memory', '--base-port', '0']
  await using playground = await NodeProcess.start({ command: await bundleCli(), subcommand: 'playground', flags })
  const runLine = (label: string) =>
    run(...new RegExp(`${label}: +stratakv (.*)`).exec(playground.banner)![1]!.split(' '))
  expect(await runLine('As app')).toBe('')
  expect(await runLine('As admin')).toMatch(/^app +write +app$/m)
  expect(playground.banner).not.toContain((await runLine('Dashboard')).trim())
})
