// @module-tag low-risk
// @module-tag slow
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '@stratakv/client'
import { noTelemetry, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { RpcClient } from '../../server/test/support/rpc-client.ts'
import { findRoute, rawGet, rawPut } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

let command: string
let directory: string
beforeAll(async () => {
  command = await bundleCli()
})
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-playground-test-'))
})
afterEach(() => rm(directory, { recursive: true }))

const options = (flags: readonly string[]) => ({
  command,
  subcommand: 'playground' as const,
  flags: ['--base-port', '0', ...flags],
})
const start = (...flags: string[]) => NodeProcess.start(options(flags))
async function rejection(...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await NodeProcess.run(options(flags))
  expect([code, stdout], stderr).toEqual([1, ''])
  expect(stderr).toMatch(/^error: .*\n$/)
  return stderr
}
async function putAndGet(node: NodeProcess, value: string): Promise<void> {
  using store = new RpcClient(node.store)
  using pd = new RpcClient(node.pd)
  const route = await findRoute(pd)
  await rawPut(store, route, 'k', value)
  expect(await rawGet(store, route, 'k')).toBe(value)
}
const dataOf = (node: NodeProcess) => /data +(\S+?),? /.exec(node.banner)![1]!

describe('a playground', () => {
  it('uses a temporary directory and removes it on exit', async () => {
    await using node = await start()
    await putAndGet(node, 'v')
    const data = dataOf(node)
    expect(data).toContain(tmpdir())
    expect(existsSync(join(data, 'STRATAKV'))).toBe(true)
    expect(await node.stop('SIGINT')).toMatchObject({ code: 0 })
    expect(existsSync(data)).toBe(false)
  })

  it('keeps its data in the directory given by --dir', { tags: 'long' }, async () => {
    const data = join(directory, 'data')
    {
      await using node = await start('--dir', data)
      await putAndGet(node, 'kept')
      expect(await node.stop('SIGTERM')).toMatchObject({ code: 0 })
    }
    await using node = await start('--dir', data)
    using store = new RpcClient(node.store)
    using pd = new RpcClient(node.pd)
    expect(await rawGet(store, await findRoute(pd), 'k')).toBe('kept')
  })

  it('accepts a configuration file, which flags override', { tags: 'long' }, async () => {
    const file = join(directory, 'node.toml')
    await writeFile(file, '[log]\nlevel = "info"\n[server]\naddr = "127.0.0.1:1"\n')
    await using node = await start('--memory', '--config', file)
    await putAndGet(node, 'v')
    const { stderr } = await node.stop('SIGTERM')
    expect(stderr).toContain('shut down cleanly')
  })

  it('rejects invalid flag values and names the flag', { tags: 'long' }, async () => {
    expect(await rejection('--stores', 'many')).toContain('for --stores: expected an integer from 1')
    expect(await rejection('--base-port', '70000')).toContain('for --base-port: expected an integer from 0 to 65533')
    expect(await rejection('--stores', '3', '--base-port', '65530')).toContain('from 0 to 65529')
    expect(await rejection('--memory', '--dir', directory)).toContain(
      'for --dir: expected either --dir or --memory, not both',
    )
    expect(await rejection('--memory', '--faults', '--fault-seed', '-1')).toContain(
      'for --fault-seed: expected an integer',
    )
  })
})

describe('a playground of three stores', () => {
  async function connect(pdAddress: string) {
    const deps = { clock: systemClock(), random: systemRandom() }
    const rpc = grpcRpc(deps)
    const placementDriver = new PdClient({ rpc, ...deps }, { endpoints: [pdAddress] })
    const client = createClient({ rpc, placementDriver, ...deps, telemetry: noTelemetry() })
    return {
      raw: client.raw,
      async [Symbol.asyncDispose]() {
        await client.close()
        placementDriver.close()
        await rpc.close()
      },
    }
  }
  const text = (value: Uint8Array | undefined) => new TextDecoder().decode(value)

  it('prints their addresses once every region is replicated, and gives each its own directory', {
    tags: 'long',
  }, async () => {
    const data = join(directory, 'data')
    {
      await using node = await start('--stores', '3', '--dir', data)
      expect(node.banner).toMatch(/3 stores(.*\n {2}store \d+ ){3}/s)
      await using client = await connect(node.pd)
      await client.raw.put('k', 'v')
      expect(await node.stop('SIGINT')).toMatchObject({ code: 0 })
    }
    expect((await readdir(data)).sort()).toEqual(['pd', 'store-1', 'store-2', 'store-3'])
    await using node = await start('--stores', '3', '--dir', data)
    await using client = await connect(node.pd)
    expect(text(await client.raw.get('k'))).toBe('v')
  })

  it('keeps serving when one store process is killed', { tags: 'long' }, async () => {
    await using node = await start('--stores', '3', '--processes')
    await using client = await connect(node.pd)
    await client.raw.put('k', 'v')
    const processes = [...node.banner.matchAll(/process (\d+)/g)].map(([, id]) => Number(id))
    expect(processes).toHaveLength(3)
    // If the killed store was the leader, the client retries through the election.
    process.kill(processes[0]!, 'SIGKILL')
    expect(text(await client.raw.get('k'))).toBe('v')
    await client.raw.put('k', 'w')
    expect(text(await client.raw.get('k'))).toBe('w')
    expect(await node.stop('SIGTERM')).toMatchObject({ code: 0 })
  })
})

describe('a playground with fault injection', () => {
  it('prints its seed and faults URL, and accepts rules by flag and over HTTP', async () => {
    await using node = await start('--memory', '--fault', 'RawPut: NotLeader times 1', '--fault-seed', '42')
    const url = /faults +(http:\S+), seed 42/.exec(node.banner)![1]!
    expect(await (await fetch(url)).json()).toMatchObject({ seed: 42, rules: [{ text: 'RawPut: NotLeader times 1' }] })
    await expect(putAndGet(node, 'v')).rejects.toThrow(/not leader/)
    await putAndGet(node, 'v')
    await fetch(url, { method: 'POST', body: '"RawGet: unavailable"' })
    await expect(putAndGet(node, 'v')).rejects.toThrow(/unavailable/)
    await fetch(url, { method: 'DELETE' })
    await putAndGet(node, 'v')
  })

  it('can have several stores, each with the same rules', { tags: 'long' }, async () => {
    await using node = await start('--stores', '2', '--processes', '--fault', 'KvScan: burn 5ms', '--fault-seed', '42')
    const urls = [...node.banner.matchAll(/http:\S+(?=\/metrics)/g)].map(([url]) => `${url}/faults`)
    expect(urls).toHaveLength(2)
    for (const url of urls) {
      expect(await (await fetch(url)).json()).toMatchObject({ seed: 42, rules: [{ text: 'KvScan: burn 5ms' }] })
    }
  })

  it('is disabled by default', async () => {
    await using node = await start('--memory')
    expect(node.banner).not.toContain('faults')
    expect((await fetch(new URL('/faults', node.metricsUrl))).status).toBe(404)
  })

  it('rejects an invalid rule at startup, and rejects exposure to other machines', { tags: 'long' }, async () => {
    expect(await rejection('--memory', '--fault', 'RawPut: NotLeader 200%')).toContain(
      'invalid fault rule: probability is',
    )
    const file = join(directory, 'node.toml')
    await writeFile(file, '[server]\nstatus-addr = "0.0.0.0:0"\n[embedded-pd]\naddr = "127.0.0.1:0"\n')
    const exposed = ['--memory', '--config', file, '--faults']
    const run = { command, subcommand: 'playground' as const }
    const { code, stderr } = await NodeProcess.run({ ...run, flags: exposed })
    expect([code, stderr]).toEqual([1, expect.stringContaining('server.status-addr is 0.0.0.0:0')])
  })
})
