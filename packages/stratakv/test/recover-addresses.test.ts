// @module-tag long
import { cp } from 'node:fs/promises'
import { connect } from '@stratakv/client/grpc'
import { expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'
import { freeAddresses, Runbook, testDirectory } from './support/runbook.ts'
import { quickConfigFlags, startNode, waitForReplicas, withPd } from './support/test-cluster.ts'

it('the runbook "All addresses have changed" restarts a cluster, and copies are refused', async () => {
  const command = await bundleCli()
  const runbook = new Runbook(command, 'All addresses have changed')
  const root = await testDirectory()
  const addresses = await freeAddresses(11)
  const [oldPd, newPd, oldStores] = [addresses.slice(0, 3), addresses.slice(3, 6), addresses.slice(6, 9)]
  const common = ['--status-addr=', ...quickConfigFlags(root)]
  /** Runs the runbook's command for each node. */
  const startAll = (pd: readonly string[], stores: readonly string[]) =>
    Promise.all(
      pd.map((address, at) => {
        const FLAGS = [...common, '--pd-addr', address, '--addr', stores[at]].join(' ')
        return startNode(runbook.node('stratakv server', { DATA_DIR: `${root}/${at}`, PD: pd.join(','), FLAGS }))
      }),
    )
  const issue = (pd: readonly string[]) => withPd(pd, (it) => Promise.all([it.allocateIds(1), it.timestamps(1)]))

  const nodes = await startAll(oldPd, oldStores)
  await waitForReplicas(oldPd, 3)
  {
    await using client = await connect({ pd: oldPd })
    await client.txn((txn) => txn.put('key', 'value'))
  }
  const [id, timestamp] = await issue(oldPd)
  await Promise.all(nodes.map((node) => node.stop('SIGKILL')))
  await cp(`${root}/2`, `${root}/copy`, { recursive: true })

  // Each store gets the old address of another one.
  await startAll(newPd, [...oldStores.slice(1), oldStores[0]!])
  await using client = await connect({ pd: newPd })
  expect(await client.txn((txn) => txn.get('key'))).toEqual(expect.objectContaining({ length: 5 }))
  const [nextId, nextTimestamp] = await issue(newPd)
  expect(nextId).toBeGreaterThan(id)
  expect(nextTimestamp).toBeGreaterThan(timestamp)

  const copyFlags = [...common, '-s', `${root}/copy`, '--addr', addresses[9]!]
  const asMember = ['--pd-addr', addresses[10]!, '--join', [...newPd, addresses[10]].join(',')]
  for (const flags of [asMember, ['--pd-endpoints', newPd.join(',')]]) {
    const exit = await NodeProcess.run({ command, flags: [...copyFlags, ...flags] })
    expect(exit).toMatchObject({ code: 1, stderr: expect.stringContaining('this data directory is a copy') })
  }
  const output = await runbook.run('pd members', { PD: newPd.join(',') })
  for (const address of [...newPd, ...oldStores]) expect(output).toContain(address)
  for (const address of [...oldPd, ...addresses.slice(9)]) expect(output).not.toContain(address)
})
