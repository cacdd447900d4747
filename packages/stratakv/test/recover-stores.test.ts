// @module-tag long
import { execFile } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { connect } from '@stratakv/client/grpc'
import { fetchClusterStatus } from '@stratakv/client/internal/pd-http'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { BatchRollbackRequest, Mutation, PrewriteRequest } from '@stratakv/proto/kvrpcpb'
import { describe, expect, it } from 'vitest'
import { RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'
import { freeAddresses, Runbook, testDirectory } from './support/runbook.ts'
import { quickConfigFlags, startNode, waitForReplicas, withPd } from './support/test-cluster.ts'

const heading = 'A majority of stores is lost'
const keys = Array.from({ length: 200 }, (_, at) => `key-${String(at).padStart(3, '0')}`)

function cli(command: string, ...args: string[]): Promise<{ code: number; output: string }> {
  return new Promise((resolve) =>
    execFile(process.execPath, [command, ...args], (error, stdout, stderr) =>
      resolve({ code: Number(error?.code ?? 0), output: stdout + stderr }),
    ),
  )
}

async function get(node: NodeProcess, path: string): Promise<string> {
  const response = await fetch(new URL(path, node.metricsUrl))
  return `${response.status} ${await response.text()}`
}

/** Writes `keys` into several regions, and waits until every store has applied them. */
async function load(endpoints: string[], nodes: readonly NodeProcess[]): Promise<void> {
  const pd = new PdHttpClient({ endpoints })
  await using client = await connect({ pd: endpoints })
  await client.txn((txn) => Promise.all(keys.map((key) => txn.put(key, key))))
  const split_keys = ['key-050', 'key-100', 'key-150'].map((key) => `${Buffer.from(key).toString('hex')}00fe`)
  await pd.change('POST', '/regions/split', { split_keys })
  await waitForReplicas(endpoints, 3)
  await client.txn((txn) => Promise.all(keys.map((key) => txn.put(key, `${key} again`))))
  await client.close()
  const { regions } = await pd.get<{ regions: { id: number }[] }>('/regions')
  expect(regions).toHaveLength(4)
  for (const { id } of regions) {
    const indexes = () =>
      Promise.all(nodes.map(async (node) => /"applied_index":\s*(\d+)/.exec(await get(node, `/region/${id}`))![1]))
    await expect.poll(async () => new Set(await indexes()).size).toBe(1)
  }
}

async function expectAllKeys(endpoints: string[]): Promise<void> {
  await using client = await connect({ pd: endpoints })
  const values = await client.txn((txn) => Promise.all(keys.map((key) => txn.get(key))))
  expect(values.map((value) => Buffer.from(value!).toString())).toEqual(keys.map((key) => `${key} again`))
  await client.txn((txn) => Promise.all(keys.map((key) => txn.put(`${key}/new`, key))))
}

async function storeIdsOf(endpoints: string[], nodes: readonly NodeProcess[]): Promise<string> {
  const { stores } = await fetchClusterStatus(new PdHttpClient({ endpoints }), 1e9)
  return nodes.map((node) => stores.find(({ address }) => address === node.store)!.id).join(',')
}

const issue = (pd: readonly string[]) => withPd(pd, (it) => Promise.all([it.allocateIds(1), it.timestamps(1)]))

describe(`the runbook "${heading}"`, () => {
  it('is named by every health check, restores all keys, and keeps the lost stores out', async () => {
    const command = await bundleCli()
    const runbook = new Runbook(command, heading)
    const root = await testDirectory()
    const pdFlags = ['--addr', '127.0.0.1:0', '--data-dir', `${root}/pd`]
    const { pd: PD } = await startNode({ command, subcommand: 'pd', flags: pdFlags })
    const common = [...quickConfigFlags(root), '--pd-endpoints', PD, '--addr', '127.0.0.1:0']
    const flagsOf = (name: string) => [...common, '--status-addr', '127.0.0.1:0', '-s', `${root}/${name}`]
    const start = (name: string) => startNode({ command, flags: flagsOf(name) })
    const [survivor, ...lost] = [await start('a'), await start('b'), await start('c')]
    await load([PD], [survivor, ...lost])
    const LOST = await storeIdsOf([PD], lost)
    expect(await get(survivor, '/ready')).toBe('200 ready\n')
    expect(await cli(command, 'doctor', '--pd', PD)).toEqual({ code: 0, output: 'healthy\n' })
    expect(await cli(command, 'recover', 'stores', LOST, '--pd', PD, '--yes')).toMatchObject({
      code: 1,
      output: expect.stringContaining('is up and connected'),
    })

    expect(await cli(command, 'backup', `${root}/full`, '--pd', PD)).toMatchObject({ code: 0 })

    await Promise.all(lost.map((node) => node.stop('SIGKILL')))
    const link = 'docs/guides/recovery.md#a-majority-of-stores-is-lost'
    await expect.poll(() => get(survivor, '/ready')).toMatch(new RegExp(`^503 not ready\n.*4 of 4 regions.*${link}`))
    expect(await runbook.run('pd status', { PD })).toMatch(new RegExp(`^CRITICAL: 4 of 4 regions.*\n.*\n.*${link}`))
    expect(await cli(command, 'doctor', '--pd', PD)).toMatchObject({ code: 1, output: expect.stringContaining(link) })
    expect(await get(survivor, '/dashboard/api/cluster')).toContain(link)
    expect(await (await fetch(`http://${PD}/metrics`)).text()).toContain(
      'stratakv_cluster_problem{type="quorum-lost",severity="critical"} 1',
    )
    expect((await cli(command, 'doctor', '-s', `${root}/b`)).output).toMatch(/not checked: the cluster\n$/)

    expect(await runbook.run('--dry-run', { PD, LOST })).toMatch(/4 of 4 regions.*What may be lost.*acknowledged/s)
    expect((await cli(command, 'recover', 'stores', LOST, '--pd', PD)).output).toContain('pass --yes')
    expect(await get(survivor, '/ready')).toMatch(/^503/)
    expect(await runbook.run('--yes', { PD, LOST })).toContain('Every region has a leader again')
    await expectAllKeys([PD])
    expect(await get(survivor, '/ready')).toBe('200 ready\n')
    expect(await runbook.run('--yes', { PD, LOST })).toContain('0 of 4 regions')
    expect(await cli(command, 'backup', `${root}/changes`, '--since', `${root}/full`, '--pd', PD)).toMatchObject({
      code: 1,
      output: expect.stringContaining('an unsafe recovery'),
    })

    const returned = await NodeProcess.run({ command, flags: flagsOf('b') })
    expect(returned).toMatchObject({ code: 1, stderr: expect.stringContaining('is tombstone') })
    expect((await cli(command, 'doctor', '-s', `${root}/b`, '--pd', PD)).output).toContain('STORE_REMOVED')
    await Promise.all([start('d'), start('e')])
    await waitForReplicas([PD], 3)
    await survivor.stop('SIGKILL')
    await expectAllKeys([PD])
  })

  it('follows the runbook "PD is lost" when two of three joined nodes are lost', async () => {
    const command = await bundleCli()
    const root = await testDirectory()
    const all = await freeAddresses(6)
    const addresses = all.slice(0, 3)
    const common = [...quickConfigFlags(root), '--status-addr', '127.0.0.1:0']
    const start = (at: number, join: string[]) => {
      const own = ['-s', `${root}/${at}`, '--pd-addr', all[at]!, '--addr', all[3 + at]!]
      return startNode({ command, flags: [...common, ...own, '--join', `${join}`] })
    }
    const [first, ...lost] = await Promise.all([start(0, addresses), start(1, addresses), start(2, addresses)])
    await load(addresses, [first, ...lost])
    const LOST = await storeIdsOf(addresses, lost)
    const [id, timestamp] = await issue(addresses)
    await Promise.all(lost.map((node) => node.stop('SIGKILL')))
    const PD = addresses[0]!
    const link = 'docs/guides/recovery.md#pd-is-lost'
    await expect.poll(() => get(first, '/ready')).toMatch(new RegExp(`^503.*${link}`, 's'))
    for (const args of [['pd', 'status'], ['doctor']])
      expect(await cli(command, ...args, '--pd', PD)).toMatchObject({ code: 1, output: expect.stringContaining(link) })

    await first.stop('SIGKILL')
    expect(await cli(command, 'recover', 'pd', '--data-dir', `${root}/0`, '--yes')).toMatchObject({ code: 0 })
    // The empty replacements have the addresses of the lost stores, so only their PD members can start for now.
    for (const at of [1, 2]) await rm(`${root}/${at}`, { recursive: true })
    const replacements = Promise.all([start(1, addresses), start(2, addresses)])
    const survivor = await start(0, addresses)
    const pd = new PdHttpClient({ endpoints: [PD] })
    await expect.poll(async () => (await pd.get<{ members: unknown[] }>('/members')).members.length).toBe(3)
    await expect.poll(() => get(survivor, '/ready')).toContain('4 of 4 regions have lost their quorum')
    await new Runbook(command, heading, { isPartial: true }).run('--yes', { PD, LOST })
    await replacements
    await waitForReplicas([PD], 3)
    await expectAllKeys([PD])
    const [nextId, nextTimestamp] = await issue([PD])
    expect([nextId > id, nextTimestamp > timestamp]).toEqual([true, true])
  })
})

it('a stalled resolved timestamp and blocked GC are reported until their runbooks end them', async () => {
  const command = await bundleCli()
  const root = await testDirectory()
  const config = `[resolved-ts]\nadvance-ts-interval = "200ms"\nstall-threshold = "2s"\n`
  const gc = `[gc]\nlife-time = "10m"\nrun-interval = "1s"\nblocked-threshold = "1m"\n`
  const ports = ['--addr', '127.0.0.1:0', '--status-addr', '127.0.0.1:0', '--pd-addr', '127.0.0.1:0']
  const flags = [...ports, '-s', `${root}/data`]
  let node = await startNode({ command, flags: [...flags, ...quickConfigFlags(root, '[gc]\nenable = false')] })
  await withPd([node.pd], async (pd) => {
    const hourAgo = (await pd.timestamps(1)) - (3_600_000n << 18n)
    await pd.updateServiceSafePoint('backup', hourAgo, 3600)
    await pd.updateGcSafePoint(hourAgo, 'stratakv-gc')
  })
  await node.stop('SIGTERM')
  node = await startNode({ command, flags: [...flags, ...quickConfigFlags(root, config + gc)] })
  const PD = node.pd
  const ready = () => get(node, '/ready')
  await expect.poll(ready).toMatch(/^200 ready\nwarning: GC is 50m\S* behind .* "backup".*#gc-is-blocked\n$/)
  await new Runbook(command, 'GC is blocked').run('curl', { PD, SERVICE: 'backup' })
  await expect.poll(ready).toBe('200 ready\n')

  using pd = new RpcClient(PD)
  using store = new RpcClient(node.store)
  const { context } = await findRoute(pd)
  const [key, [, startVersion]] = [bytes('stuck'), await issue([PD])]
  const mutations = [Mutation.create({ key, value: key })]
  const prewrite = PrewriteRequest.create({ context, mutations, primaryLock: key, startVersion, lockTtl: 3_600_000 })
  expect(await store.call(tikvMethods.kvPrewrite, prewrite)).toMatchObject({ errors: [], regionError: undefined })
  await expect
    .poll(ready)
    .toMatch(/^200 ready\nwarning: The resolved timestamp .*#the-resolved-timestamp-is-stalled\n$/)
  expect(await cli(command, 'doctor', '--pd', PD)).toMatchObject({
    code: 1,
    output: expect.stringContaining('RESOLVED_TS_STALLED'),
  })
  expect(await new Runbook(command, 'The resolved timestamp is stalled').run('locks', { PD })).toContain('stuck')
  await store.call(tikvMethods.kvBatchRollback, BatchRollbackRequest.create({ context, startVersion, keys: [key] }))
  await expect.poll(ready).toBe('200 ready\n')
})
