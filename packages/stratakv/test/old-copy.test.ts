// @module-tag long
import { cp, rename, rm } from 'node:fs/promises'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient, type PdRegion, type PdRegions } from '@stratakv/client/pd-http'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'
import { freeAddresses, testDirectory } from './support/runbook.ts'
import { quickConfigFlags, startNode, waitForReplicas, withPd } from './support/test-cluster.ts'

const patience = { timeout: 60_000, interval: 200 }
let command: string
beforeAll(async () => {
  command = await bundleCli()
})

async function putBack(copy: string, path: string): Promise<void> {
  await rm(path, { recursive: true })
  await rename(copy, path)
}

describe('a start from an old copy of a directory', () => {
  it.each([
    ['store-1', 'this store'],
    ['pd', 'this PD member'],
  ])('of %s in a cluster ends with advice, and only the right directory starts again', async (name, subject) => {
    const root = await testDirectory()
    const pds = await freeAddresses(3)
    const machines = pds.map((pd, index) => ({
      command,
      flags: [
        ...anyPorts,
        ...quickConfigFlags(root),
        '--pd-addr',
        pd,
        '--join',
        pds.join(),
        '-s',
        `${root}/${index}`,
        '--stores',
        '1',
      ],
    }))
    const nodes = await Promise.all(machines.map(startNode))
    await waitForReplicas(pds, 3)
    await nodes[2]!.stop('SIGTERM')
    await cp(`${root}/2/${name}`, `${root}/copy`, { recursive: true })
    // Only Raft can detect this copy, like one that was taken during the last run.
    await rm(`${root}/copy/STARTS`, { force: true })

    // The first machine leads throughout, and while the second is down it commits nothing without the third.
    const third = await startNode(machines[2]!)
    const http = new PdHttpClient({ endpoints: [pds[0]!] })
    const change = (path: string, body?: object) => vi.waitFor(() => http.change('POST', path, body), patience)
    await change(`/leader/transfer/pd-${pds[0]}`)
    await change('/config', { 'leader-schedule-limit': 0 })
    const firstStore = Number(/store (\d+) /.exec(nodes[0]!.banner)![1])
    await vi.waitFor(async () => {
      const [{ id, leader }] = (await http.get<PdRegions>('/regions')).regions as [PdRegion]
      if (leader?.store_id !== firstStore)
        await http.change('POST', '/operators', { name: 'transfer-leader', region_id: id, to_store_id: firstStore })
      expect(leader?.store_id).toBe(firstStore)
    }, patience)
    await nodes[1]!.stop('SIGKILL')
    await using client = await connect({ pd: [pds[0]!] })
    await client.raw.put('key', 'value')
    await withPd([pds[0]!], (pd) => pd.allocateIds(5000))
    const second = await startNode(machines[1]!)
    await third.stop('SIGKILL')

    await rename(`${root}/2/${name}`, `${root}/right`)
    await rename(`${root}/copy`, `${root}/2/${name}`)
    const advice = `${subject} was started from an old copy`
    const stderr = await startNode(machines[2]!).then(
      async (node) => {
        await node.logged(advice)
        // The supervisor exits with its PD member, but not with a store.
        return (await (name === 'pd' ? node.exited : node.stop('SIGKILL'))).stderr
      },
      (error) => error.exit.stderr,
    )
    expect(stderr).toContain(advice)
    expect(stderr).not.toMatch(/disk failure|full disk|\bat .*\.js:\d/)

    // New leaders do not know what the machine has forgotten, so it must remember that itself.
    await Promise.all([nodes[0]!.stop('SIGKILL'), second.stop('SIGKILL')])
    await Promise.all(machines.slice(0, 2).map(startNode))
    expect(await NodeProcess.run(machines[2]!)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('earlier run'),
    })

    // The copy has not outdated the right directory.
    await putBack(`${root}/right`, `${root}/2/${name}`)
    await startNode(machines[2]!)
  })

  it('of the only PD is refused, because it would issue ids again', async () => {
    const root = await testDirectory()
    const options = { command, flags: [...anyPorts, '-s', `${root}/data`] }
    await (await startNode(options)).stop('SIGTERM')
    await cp(`${root}/data/pd`, `${root}/copy`, { recursive: true })
    await (await startNode({ command, flags: [...options.flags, '--stores', '2'] })).stop('SIGTERM')
    await putBack(`${root}/copy`, `${root}/data/pd`)
    expect(await NodeProcess.run(options)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('PD was started from an old copy'),
    })
  })
})
