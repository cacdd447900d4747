// @module-tag slow
import { execFile } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { StorageNode } from '@stratakv/server'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'

const cwd = mkdtempSync(join(tmpdir(), 'stratakv-cert-'))
const run = async (...args: string[]) =>
  (await promisify(execFile)(process.execPath, [await bundleCli(), ...args], { cwd })).stdout
const pathOf = (name: string) => join(cwd, 'tls', name)
const read = (name: string) => readFileSync(pathOf(name), 'utf8')

beforeAll(async () => {
  await run('cert', 'ca', '--days', '30')
  await Promise.all([run('cert', 'node', 'node', '--host', 'db.example,127.0.0.1'), run('cert', 'client', 'app')])
})
afterAll(() => rmSync(cwd, { recursive: true }))

async function serve(name: string) {
  const node = await StorageNode.open({
    config: {
      'storage.engine': 'memory',
      'server.addr': '127.0.0.1:0',
      'embedded-pd.addr': '127.0.0.1:0',
      'security.ca-path': pathOf('ca.pem'),
      'security.cert-path': pathOf(`${name}.pem`),
      'security.key-path': pathOf(`${name}.key`),
    },
  })
  return Object.assign(node, { pdAddress: (await node.serve()).pd })
}

it('issues certificates for mutual TLS, which the clients also take as strings, and backs up with encryption', async () => {
  await using node = await serve('node')
  const security = { ca: read('ca.pem'), cert: read('app.pem'), key: read('app.key') }
  await using client = await connect({ pd: [node.pdAddress], keyspace: 'DEFAULT', grpc: { security } })
  await client.txn((txn) => txn.put('key', 'value'))
  const members = (serverName: string) =>
    new PdHttpClient({ endpoints: [node.pdAddress], security: { ...security, serverName } }).get('/members')
  await members('db.example')
  await expect(members('other.example')).rejects.toThrow('other.example')
  const recipient = (await run('backup', 'keygen', 'backup.key')).trim()
  const flags = [
    '--pd',
    node.pdAddress,
    '--ca-path',
    'tls/ca.pem',
    '--cert-path',
    'tls/app.pem',
    '--key-path',
    'tls/app.key',
  ]
  expect(await run('backup', 'full', '--txn', '--recipient', recipient, ...flags)).toContain(
    `encrypted to: ${recipient}`,
  )
  await expect(run('backup', 'verify', 'full')).rejects.toThrow('[BACKUP_KEY]')
  await expect(run('backup', 'keygen', 'backup.key')).rejects.toThrow('it exists')
  expect(await run('restore', 'full', '--identity', 'backup.key', '--overwrite', ...flags)).toContain('1 pairs')
})

it('protects the keys, limits a certificate to its purpose and its CA, and replaces one only on request', async () => {
  if (process.platform !== 'win32')
    for (const name of ['.', 'ca.key', 'node.key']) expect(statSync(pathOf(name)).mode & 0o077).toBe(0)
  const [ca, app] = [new X509Certificate(read('ca.pem')), new X509Certificate(read('app.pem'))]
  expect([app.subject, app.ca, app.keyUsage, app.validTo]).toEqual(['CN=app', false, ['1.3.6.1.5.5.7.3.2'], ca.validTo])
  await expect(run('cert', 'ca')).rejects.toThrow('exists')
  await expect(run('cert', 'client', 'app')).rejects.toThrow('--renew')
  await expect(run('cert', 'client', 'ca', '--renew')).rejects.toThrow('not "ca"')
  await expect(run('cert', 'node', 'other', '--host', 'db:2379')).rejects.toThrow('without a port')
  await expect(run('cert', 'client', 'other', '--dir', 'missing')).rejects.toThrow('stratakv cert ca')
  await expect(run('cert', 'client', 'node', '--renew')).rejects.toThrow('certificate of a node')
  await expect(run('cert', 'client', 'first', 'app')).rejects.toThrow('--renew')
  expect(() => read('first.pem')).toThrow('ENOENT')
  await run('cert', 'client', 'app', '--renew')
  expect(new X509Certificate(read('app.pem')).serialNumber).not.toBe(app.serialNumber)
})

it('rejects a private key in place of its path, without showing it', async () => {
  const security = { cert: read('app.pem'), keyPath: read('app.key') }
  const error = await connect({ pd: ['127.0.0.1:1'], grpc: { security } }).catch((error) => error)
  expect([error.code, error.message.includes('PRIVATE')]).toEqual(['CORE_INVALID_ARGUMENT', false])
})
