// @module-tag long
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { connect } from '@stratakv/client/grpc'
import { beforeAll, describe, expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'
import { freeAddresses, Runbook, testDirectory } from './support/runbook.ts'
import { quickConfigFlags, startNode, waitForReplicas, withPd } from './support/test-cluster.ts'

let command: string
beforeAll(async () => {
  command = await bundleCli()
})

const storePorts = ['--addr', '127.0.0.1:0', '--status-addr', '']
const keys = Array.from({ length: 20 }, (_, index) => `key-${index}`)
const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

/** Writes keys into several regions, and returns an id and a timestamp that no store has seen. */
async function fill(pd: readonly string[]) {
  await using client = await connect({ pd })
  for (const key of keys) await client.txn((txn) => txn.put(key, key))
  await client.raw.put('raw', 'value')
  return withPd(pd, async (it) => ({ id: await it.allocateIds(1), timestamp: await it.timestamps(1) }))
}

async function expectRecovered(pd: readonly string[], last: { id: number; timestamp: bigint }) {
  await using client = await connect({ pd })
  for (const key of keys) expect(text(await client.txn((txn) => txn.get(key)))).toBe(key)
  expect(text(await client.raw.get('raw'))).toBe('value')
  const next = await fill(pd)
  expect(next.id).toBeGreaterThan(last.id)
  expect(next.timestamp).toBeGreaterThan(last.timestamp)
}

describe('the runbook "PD is lost"', () => {
  it('rebuilds three embedded members from one, which the others join', async () => {
    const runbook = new Runbook(command, 'PD is lost')
    const root = await testDirectory()
    const pd = await freeAddresses(3)
    const flags = [...storePorts, ...quickConfigFlags(root), '--join', pd.join(',')]
    const startAll = () =>
      Promise.all(
        pd.map((address, at) => startNode({ command, flags: [...flags, '--pd-addr', address, '-s', `${root}/${at}`] })),
      )
    const nodes = await startAll()
    await waitForReplicas(pd, 3)
    const last = await fill(pd)
    await withPd(pd, (it) => it.records.replace('setting', 0, 'kept'))
    await withPd(pd, (it) => it.records.replace('flush', 0, ''))
    const inUse = runbook.run('--write-survey', { DATA_DIR: `${root}/1`, SURVEY: `${root}/1.survey` })
    await expect(inUse).rejects.toThrow('is in use')
    await nodes[0]!.stop('SIGTERM')
    await withPd(pd, (it) => it.timestamps(1))
    const needless = runbook.run('--yes', { DATA_DIR: `${root}/0`, SURVEYS: `${root}/0` })
    await expect(needless).rejects.toThrow('is still serving')
    await Promise.all(nodes.slice(1).map((node) => node.stop('SIGKILL')))
    for (const at of [0, 2]) await rm(`${root}/${at}/pd`, { recursive: true })

    for (const at of [1, 2])
      await runbook.run('--write-survey', { DATA_DIR: `${root}/${at}`, SURVEY: `${root}/${at}.survey` })
    const output = await runbook.run('--yes', { DATA_DIR: `${root}/0`, SURVEYS: `${root}/1.survey ${root}/2.survey` })
    expect(output).toContain('This was a dry run')
    expect(output).not.toContain('Warnings')
    await runbook.run('mv ', { DATA_DIR: `${root}/1` })
    await startAll()
    await expectRecovered(pd, last)
    expect(await withPd(pd, (it) => it.records.read('setting'))).toMatchObject([{ text: 'kept' }])
    await expect.poll(() => withPd(pd, async (it) => (await it.members()).length)).toBe(3)
    await runbook.run('pd status', { PD: pd.join(',') })
  })

  it('rebuilds a standalone PD from a store, after an empty PD was started in its place', async () => {
    const runbook = new Runbook(command, 'PD is lost', { isPartial: true })
    const root = await testDirectory()
    const pd = await freeAddresses(1)
    const startPd = () => startNode({ command, subcommand: 'pd', flags: ['--addr', pd[0]!, '-s', `${root}/pd`] })
    const store = { command, flags: [...storePorts, '--pd-endpoints', pd[0]!, '-s', `${root}/store`] }
    const nodes = [await startPd(), await startNode(store)]
    const last = await fill(pd)
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')))
    await rm(`${root}/pd`, { recursive: true })
    const empty = await startPd()
    expect(await NodeProcess.run(store)).toMatchObject({ code: 1, stderr: expect.stringContaining('"PD is lost"') })
    await empty.stop('SIGTERM')

    await runbook.run('--yes', { DATA_DIR: `${root}/pd`, SURVEYS: `${root}/store` })
    await startPd()
    await startNode(store)
    await expectRecovered(pd, last)
  })

  it('rebuilds the PD of a machine with several stores, and only with confirmation', async () => {
    const root = await testDirectory()
    const machine = { command, flags: [...anyPorts, '-s', root, '--stores', '2'] }
    const node = await startNode(machine)
    const last = await fill([node.pd])
    await node.stop('SIGTERM')
    const secondStore = await NodeProcess.run({ command, flags: [...anyPorts, '-s', `${root}/store-2`] })
    expect(secondStore.stderr).toContain('start the parent directory')
    expect(existsSync(`${root}/store-2/pd`)).toBe(false)
    await rm(`${root}/pd`, { recursive: true })
    expect((await NodeProcess.run(machine)).stderr).toContain('"PD is lost"')

    const recover = (...flags: string[]) =>
      NodeProcess.run({ command, subcommand: 'recover', flags: ['pd', '-s', root, ...flags] })
    expect(await recover()).toMatchObject({ code: 1, stderr: expect.stringContaining('pass --yes') })
    expect(await recover('--dry-run')).toMatchObject({ code: 0, stdout: expect.stringMatching(/stores \d+, \d+\./) })
    expect(existsSync(`${root}/pd`)).toBe(false)
    expect((await recover('--yes')).code).toBe(0)
    await expectRecovered([(await startNode(machine)).pd], last)
  })
})
