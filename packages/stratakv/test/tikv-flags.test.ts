// @module-tag low-risk
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient, type PdStores } from '@stratakv/client/pd-http'
import { configSchema } from '@stratakv/server'
import { readToml } from '@stratakv/server/internal'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { freePorts } from '../../../conformance/src/free-ports.ts'
import { parseLabelsFlag } from '../src/flag-value.ts'
import { translatePdServerSettings } from '../src/pd-server-settings.ts'
import { warnAboutUnknownKeys } from '../src/unused-keys.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

function pdConfig(settings: Record<string, unknown>) {
  const values = new Map(Object.entries(settings))
  const checkUrls = translatePdServerSettings(values)
  const { config, unknownKeys } = configSchema().check(values)
  checkUrls(config)
  expect(unknownKeys).toEqual([])
  return config
}

describe("pd-server's settings", () => {
  const member = {
    name: 'b',
    'client-urls': 'http://0.0.0.0:2379',
    'advertise-client-urls': 'http://b:2379',
    'peer-urls': 'http://0.0.0.0:2380',
    'advertise-peer-urls': 'http://b:2380',
  }
  const tls = { 'security.cacert-path': 'ca.pem', 'security.cert-path': 'pd.pem', 'security.key-path': 'key.pem' }

  it('become configuration keys', () => {
    const settings = { ...member, 'data-dir': '/pd', 'initial-cluster': 'a=http://a:2380,b=http://b:2380', join: '' }
    expect(pdConfig(settings)).toMatchObject({
      'storage.data-dir': '/pd',
      'embedded-pd.name': 'b',
      'embedded-pd.addr': '0.0.0.0:2379',
      'embedded-pd.advertise-addr': 'b:2379',
      'embedded-pd.peer-addr': '0.0.0.0:2380',
      'embedded-pd.advertise-peer-addr': 'b:2380',
      'embedded-pd.join': ['a:2380', 'b:2380'],
    })
    expect(pdConfig({ ...tls, 'client-urls': 'https://b:2379' })['security.ca-path']).toBe('ca.pem')
  })

  it.each([
    [{ ...member, join: 'http://a:2379' }, ['a:2379', 'b:2379']],
    [{ ...member, join: 'http://a:2380,http://b:2380,' }, ['a:2380', 'b:2380']],
    [member, ['b:2380']],
    [{ join: 'a:2379,b:2379' }, ['a:2379', 'b:2379']],
    [{ 'client-urls': 'http://b:2379' }, []],
  ])('%j give the join list %j', (settings, list) => {
    expect(pdConfig(settings)['embedded-pd.join']).toEqual(list)
  })

  it.each([
    [{ 'client-urls': 'https://b:2379' }, 'TLS is off'],
    [{ ...member, 'initial-cluster': 'a=https://a:2380,b=http://b:2380' }, 'TLS is off'],
    [{ join: 'https://a:2379' }, 'TLS (security.cert-path) is off'],
    [{ ...tls, 'peer-urls': 'http://b:2380' }, 'TLS is on'],
    [{ 'client-urls': 'http://a:2379,http://b:2379' }, 'one URL'],
    [{ ...member, 'initial-cluster': 'a=http://a:2380' }, 'an entry for this member'],
    [{ ...member, 'initial-cluster': 'a=http://b:2380' }, 'with the name b'],
    [{ ...member, 'initial-cluster': 'b=http://a:2380,b=http://b:2380' }, 'for each member, once'],
    [{ ...member, 'initial-cluster': 'b=http://b:2380', join: 'http://a:2379' }, 'together with --initial-cluster'],
    [{ 'force-new-cluster': true }, 'stratakv recover pd'],
  ])('%j are rejected', (settings, message) => {
    expect(() => pdConfig(settings)).toThrow(message)
  })
})

it('--labels takes each name once, with a value', () => {
  expect(parseLabelsFlag('zone=a,host=b')).toEqual({ zone: 'a', host: 'b' })
  for (const text of ['zone', 'zone=a=b', 'zone=a,zone=b']) expect(() => parseLabelsFlag(text)).toThrow('--labels')
})

it('an HTTP client of PD does not downgrade an https endpoint', () => {
  expect(() => new PdHttpClient({ endpoints: ['https://pd:2379'] })).toThrow('TLS is off')
})

it("TiKV's unused keys give one summary, and a typo its own suggestion", () => {
  const toml = `
    server = { grpc-concurrency = 5, grpc-concurent-stream = 8 }
    raftstore = { apply-pool-size = 2, no-such-thing-at-all = 1 }
    raftdb.max-open-files = 1
    security.encryption.master-key.type = "plaintext"
    [rocksdb]
    max-open-file = 100
    max-background-flushes = 2
    titan.enabled = false
    writecf = { write-buffer-size = "1MB", block-size = "4KB" }`
  const lines: unknown[] = []
  warnAboutUnknownKeys(configSchema().check(readToml('tikv.toml', toml)).unknownKeys, {
    warn: (message, fields) => void lines.push(fields ?? message),
  })
  expect(lines).toEqual([
    'ignoring unknown configuration key server.grpc-concurent-stream; did you mean server.grpc-concurrent-stream?',
    'ignoring unknown configuration key raftstore.no-such-thing-at-all',
    'ignoring unknown configuration key rocksdb.max-open-file; did you mean rocksdb.max-open-files?',
    {
      count: 8,
      keys: 'server.grpc-concurrency, raftstore.apply-pool-size, raftdb.max-open-files, security.encryption.master-key.type, rocksdb.* (4)',
    },
  ])
})

describe('the command', { tags: ['long'] }, () => {
  let command: string
  let directory: string
  beforeAll(async () => {
    command = await bundleCli()
    directory = await mkdtemp(join(tmpdir(), 'stratakv-flags-'))
  })
  afterAll(() => rm(directory, { recursive: true, force: true }))

  const run = (...args: string[]) => spawnSync(process.execPath, [command, ...args], { encoding: 'utf8' })

  it("forms a cluster from TiUP's command lines, and adds a PD member with --join", async () => {
    const ports = await freePorts(10)
    const url = (index: number, host = '127.0.0.1') => `http://${host}:${ports[index]}`
    // The distance between a member's two ports differs, as in `tiup playground`.
    const peerIndexes = [6, 4, 5, 7]
    const initial = `--initial-cluster=${[0, 1, 2].map((index) => `pd${index}=${url(peerIndexes[index]!)}`).join(',')}`
    const nodes: NodeProcess[] = []
    const start = async (subcommand: 'pd' | 'server', flags: string[]) =>
      nodes[nodes.push(await NodeProcess.start({ command, subcommand, flags })) - 1]!
    const startPd = (index: number, cluster: string) =>
      start('pd', [
        `--name=pd${index}`,
        `--client-urls=${url(index)}`,
        `--advertise-client-urls=${url(index, 'localhost')}`,
        `--peer-urls=${url(peerIndexes[index]!)}`,
        `--advertise-peer-urls=${url(peerIndexes[index]!)}`,
        `--data-dir=${directory}/pd${index}`,
        `--log-file=${directory}/log/pd${index}.log`,
        cluster,
      ])
    try {
      const [first] = await Promise.all([0, 1, 2].map((index) => startPd(index, initial)))
      await startPd(3, `--join=${url(1)}`)
      await first!.stop('SIGTERM')
      await startPd(0, initial)
      await start('server', [
        ...['--addr', `127.0.0.1:${ports[8]}`, '--advertise-addr', `localhost:${ports[8]}`],
        ...['--status-addr', `127.0.0.1:${ports[9]}`, '--advertise-status-addr', `localhost:${ports[9]}`],
        ...['--pd', `${url(0)},${url(1)}`, '--data-dir', `${directory}/tikv`, '--capacity=1GB', '--labels', 'zone=a'],
      ])
      const pd = new PdHttpClient({ endpoints: [url(0)] })
      const { members } = await pd.get<{ members: { name: string; client_urls: string[] }[] }>('/members')
      expect(members.map(({ name, client_urls }) => `${name}=${client_urls}`).sort()).toEqual(
        [0, 1, 2, 3].map((index) => `pd${index}=${url(index, 'localhost')}`),
      )
      expect((await pd.get<PdStores>('/stores')).stores).toMatchObject([
        {
          store: { status_address: `localhost:${ports[9]}`, labels: [{ key: 'zone', value: 'a' }] },
          status: { capacity: '1GiB' },
        },
      ])
      await using client = await connect({ pd: [url(3)] })
      await client.txn((txn) => txn.put('key', 'value'))
      expect(await readFile(`${directory}/log/pd0.log`, 'utf8')).toContain('SIGTERM: shutting down')
    } finally {
      for (const node of nodes) await node[Symbol.asyncDispose]()
    }
  })

  it('--config-check lists unused keys, and fails for a typo', async () => {
    const file = join(directory, 'tikv.toml')
    await writeFile(file, 'raftdb.max-open-files = 1\n')
    const stdout = 'no effect in StrataKV: raftdb.max-open-files\nconfig check successful\n'
    expect(run('server', '--config-check', `--config=${file}`, '--pd', '')).toMatchObject({ status: 0, stdout })
    expect(run('server', '--config-check', '--log-level', 'warning')).toMatchObject({ status: 0 })
    await writeFile(file, 'replication.max-replica = 1\n')
    expect(run('pd', '--config-check', `--config=${file}`)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('did you mean replication.max-replicas?'),
    })
  })

  it.each([
    ['server --memory --pd https://pd:2379', 'TLS (security.cert-path) is off'],
    ['server --memory --label zone=a --label zone=b', 'with each name once'],
    ['server --memory --pd=', 'pd.endpoints'],
    ['server --pd a:1 --pd-endpoints b:1', 'cannot be used with'],
    ['server --memory --metrics-addr gateway:9091', 'scrape /metrics'],
    ['locks --pd https://pd:2379', 'TLS is off'],
    ['pd members --cacert ca.pem', "unknown option '--cacert'"],
  ])('%s fails', (line, message) => {
    expect(run(...line.split(' '))).toMatchObject({ status: 1, stderr: expect.stringContaining(message) })
  })
})
