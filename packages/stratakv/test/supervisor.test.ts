// @module-tag slow
import { existsSync } from 'node:fs'
import { cp, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient, type PdRegions, type PdStore, type PdStores } from '@stratakv/client/pd-http'
import { toHex } from '@stratakv/core/internal'
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'
import { freeAddresses } from './support/runbook.ts'
import { waitForReplicas } from './support/test-cluster.ts'

let command: string
let directory: string
let dataDir: string

beforeAll(async () => {
  command = await bundleCli()
})
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-supervisor-'))
  dataDir = join(directory, 'data')
  const ticks = [
    'raft-base-tick-interval = "100ms"',
    'pd-heartbeat-tick-interval = "1s"',
    'pd-store-heartbeat-tick-interval = "1s"',
  ]
  await writeFile(
    join(directory, 'node.toml'),
    `[raftstore]\n${ticks.join('\n')}\n[split]\nqps-threshold = 400\ndetect-times = 6\n`,
  )
})
afterEach(() => rm(directory, { recursive: true }))

const flagsWith = (...flags: string[]) => [
  ...anyPorts,
  '--data-dir',
  dataDir,
  '--config',
  join(directory, 'node.toml'),
  ...flags,
]
const start = (...flags: string[]) => NodeProcess.start({ command, flags: flagsWith(...flags) })
const eventually = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 150_000, interval: 200 })
const http = (node: NodeProcess) => new PdHttpClient({ endpoints: [node.pd] })
const regionsOf = async (node: NodeProcess) => (await http(node).get<PdRegions>('/regions')).regions!
const storesOf = (node: NodeProcess) =>
  [...node.banner.matchAll(/store (\d+) .*process (\d+)/g)].map(([, id, pid]) => ({ id: Number(id), pid: Number(pid) }))
const storeDirectories = async () => (await readdir(dataDir)).filter((name) => name.startsWith('store-')).sort()
const keys = Array.from({ length: 100 }, (_, index) => `key-${String(index).padStart(2, '0')}`)

async function write(node: NodeProcess, value: string) {
  await using client = await connect({ pd: [node.pd] })
  await client.raw.batchPut(keys.map((key) => ({ key, value })))
}

async function expectValues(node: NodeProcess, value: string) {
  await using client = await connect({ pd: [node.pd] })
  const values = await Promise.all(keys.map((key) => client.raw.get(key)))
  expect(values.map((each) => each && new TextDecoder().decode(each))).toEqual(keys.map(() => value))
}

/** Gives each store one region. */
async function spread(node: NodeProcess) {
  const stores = storesOf(node)
  const splitKeys = stores.slice(1).map((_, index) => toHex(new TextEncoder().encode(keys[30 * (index + 1)])))
  const add = (operator: object) => http(node).change('POST', '/operators', operator)
  await eventually(async () =>
    add({ name: 'split-region', region_id: (await regionsOf(node))[0]!.id, policy: 'usekey', keys: splitKeys }),
  )
  await eventually(async () => {
    const regions = (await regionsOf(node)).toSorted((left, right) => left.id - right.id)
    expect(regions).toHaveLength(stores.length)
    for (const [index, { id, peers }] of regions.entries())
      if (peers.some(({ store_id }) => store_id !== stores[index]!.id))
        await add({ name: 'transfer-region', region_id: id, to_store_ids: [stores[index]!.id] })
    expect(regions.map(({ peers }) => peers.map(({ store_id }) => store_id))).toEqual(stores.map(({ id }) => [id]))
  })
}

describe('stratakv server --stores', () => {
  it('restarts a crashed store, and leaves no process behind when it is killed', { tags: ['long'] }, async () => {
    await using node = await start('--stores', '2')
    const { stores } = await http(node).get<PdStores>('/stores')
    expect(new Set(stores!.map(({ store }) => store.labels![0]!.value)).size).toBe(1)
    await spread(node)
    await write(node, 'a')
    process.kill(storesOf(node)[1]!.pid, 'SIGKILL')
    await node.logged('restarting it')
    await expectValues(node, 'a')
    // The stores share the output, so this resolves only when they have exited too.
    await node.stop('SIGKILL')
    await using again = await start()
    expect(storesOf(again)).toHaveLength(2)
    await expectValues(again, 'a')
    expect((await regionsOf(again)).map(({ peers }) => peers.length)).toEqual([1, 1])
    expect(await again.stop('SIGTERM')).toMatchObject({ code: 0 })

    await rename(join(dataDir, 'store-2'), join(directory, 'elsewhere'))
    await expect(start('--stores', '1')).rejects.toThrow('store-2 is missing, so --stores cannot remove its store')
    await using degraded = await start()
    await degraded.logged('store-2 is missing')
    expect([storesOf(degraded).length, existsSync(join(dataDir, 'store-2'))]).toEqual([1, false])
    await using client = await connect({ pd: [degraded.pd] })
    expect(await client.raw.get(keys[99]!)).toBeDefined()
  })

  it('kills a hung store when a second signal ends the shutdown', async () => {
    await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory', '--stores', '2'] })
    process.kill(storesOf(node)[1]!.pid, 'SIGSTOP')
    void node.stop('SIGTERM')
    await node.logged('shutting down')
    expect(await node.stop('SIGTERM')).toMatchObject({ code: 143 })
  })

  it('loses nothing when the number of stores changes, even if that is interrupted', { tags: ['long'] }, async () => {
    await using single = await start()
    await write(single, 'a')
    await single.stop('SIGTERM')

    await using three = await start('--stores', '3')
    await spread(three)
    await expectValues(three, 'a')
    await write(three, 'b')
    await three.stop('SIGTERM')

    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      await using interrupted = await start('--stores', '1')
      await interrupted.logged('moving the replicas off')
      await interrupted.stop(signal)
      await using back = await start('--stores', '3')
      const { stores } = await http(back).get<PdStores>('/stores')
      expect(stores!.filter(({ store }) => store.state_name !== 'Offline')).toHaveLength(3)
      await expectValues(back, 'b')
      await back.stop('SIGTERM')
    }

    await using one = await start('--stores', '1')
    await write(one, 'c')
    await eventually(async () =>
      expect([2, 3].filter((number) => existsSync(join(dataDir, `store-${number}`)))).toEqual([]),
    )
    await one.stop('SIGKILL')
    await rm(join(dataDir, 'STORES'))
    await using last = await start()
    await expectValues(last, 'c')
  })

  it('deletes no replica when PD has lost its latest region records', { tags: ['long'] }, async () => {
    await using two = await start('--stores', '2')
    await write(two, 'a')
    await cp(join(dataDir, 'pd'), join(directory, 'old-pd'), { recursive: true })
    await spread(two)
    await two.stop('SIGKILL')
    await rm(join(dataDir, 'pd'), { recursive: true })
    await rename(join(directory, 'old-pd'), join(dataDir, 'pd'))
    await using one = await start('--stores', '1')
    await one.logged('removed a store')
    await expectValues(one, 'a')
  })

  it('keeps the files of a removed store that still has replicas', { tags: ['long'] }, async () => {
    await using two = await start('--stores', '2')
    await spread(two)
    await two.stop('SIGTERM')
    await cp(join(dataDir, 'store-2'), join(directory, 'copy'), { recursive: true })
    await using one = await start('--stores', '1')
    await eventually(async () => expect(await storeDirectories()).toEqual(['store-1']))
    await one.stop('SIGTERM')
    await rename(join(directory, 'copy'), join(dataDir, 'store-2'))
    await using again = await start()
    await again.logged('still has replicas')
    await eventually(async () =>
      expect(await storeDirectories()).toEqual(['store-1', `store-2.removed-${storesOf(two)[1]!.id}`]),
    )
  })

  it('replaces the first store after it was removed through PD', { tags: ['long'] }, async () => {
    await using node = await start('--stores', '2')
    await write(node, 'a')
    const [first, second] = storesOf(node)
    await http(node).change('DELETE', `/store/${first!.id}`)
    await eventually(async () =>
      expect((await http(node).get<PdStore>(`/store/${first!.id}`)).store.state_name).toBe('Tombstone'),
    )
    await node.stop('SIGTERM')
    await using again = await start()
    expect(storesOf(again).map(({ id }) => [first!.id, second!.id].indexOf(id))).toEqual([-1, 1])
    expect(await storeDirectories()).toEqual(['store-1', 'store-2'])
    await expectValues(again, 'a')
  })

  it('replaces a store that PD removes in the middle of its start', { tags: ['long'] }, async () => {
    const plugin = join(directory, 'remove-once.mjs')
    await writeFile(
      plugin,
      `import { existsSync, writeFileSync } from 'node:fs'
      const marker = new URL('removed', import.meta.url)
      const setup = ({ dataDir, onStart, pdHttp }) => onStart(async ({ storeId }) => {
        if (!dataDir.endsWith('store-2') || existsSync(marker)) return
        writeFileSync(marker, '')
        await pdHttp.change('DELETE', '/store/' + storeId)
        while ((await pdHttp.get('/store/' + storeId)).store.state_name !== 'Tombstone')
          await new Promise((resolve) => setTimeout(resolve, 200))
      })
      export default { modules: [{ name: 'remove-once', setup }] }`,
    )
    await using node = await start('--stores', '2', '--plugin', plugin)
    await node.logged('removed a store')
    expect(storesOf(node)).toHaveLength(2)
  })

  it('keeps its stores running after its PD member was removed', { tags: ['long'] }, async () => {
    const pds = await freeAddresses(3)
    const startMachine = (index: number) => {
      const flags = ['--pd-addr', pds[index]!, '--join', pds.join(), '--data-dir', `${dataDir}-${index}`]
      return start(...flags, '--stores', '1')
    }
    const machines = await Promise.all([0, 1, 2].map(startMachine))
    await using _first = machines[0]!
    await using _second = machines[1]!
    await using removed = machines[2]!
    await waitForReplicas(pds, 3)
    const pd = new PdHttpClient({ endpoints: pds })
    await eventually(async () => void (await pd.change('DELETE', `/members/name/pd-${pds[2]}`)))
    await removed.logged('was removed from the PD cluster')
    expect(await removed.stop('SIGTERM')).toMatchObject({ code: 0 })
    await using again = await startMachine(2)
    await using client = await connect({ pd: pds })
    await client.raw.put('key', 'value')
    expect(await again.stop('SIGTERM')).toMatchObject({ code: 0 })
  })

  it('spreads a small, hot data set over the stores, with one copy of each region', { tags: ['long'] }, async () => {
    await using node = await start('--stores', '2')
    await write(node, 'a')
    await using client = await connect({ pd: [node.pd] })
    let isDone = false
    const load = (async () => {
      while (!isDone) await Promise.all(keys.map((key) => client.raw.get(key)))
    })()
    await eventually(async () => {
      const regions = await regionsOf(node)
      expect(regions.filter(({ peers }) => peers.length > 1)).toEqual([])
      expect(new Set(regions.map(({ peers }) => peers[0]!.store_id)).size).toBe(2)
    }).finally(() => {
      isDone = true
    })
    await load
  })

  it('stops if an in-memory store crashes, because its data is gone', async () => {
    await using node = await NodeProcess.start({ command, flags: [...anyPorts, '--memory', '--stores', '2'] })
    process.kill(storesOf(node)[1]!.pid, 'SIGKILL')
    expect(await node.exited).toMatchObject({ code: 1, stderr: expect.stringContaining('in-memory data is lost') })
  })
})
