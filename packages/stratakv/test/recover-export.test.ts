// @module-tag long
import { connect } from '@stratakv/client/grpc'
import { expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts } from './support/node-process.ts'
import { Runbook, testDirectory } from './support/runbook.ts'
import { quickConfigFlags, startNode, waitForReplicas } from './support/test-cluster.ts'

const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

it('the runbook "Export a stopped store" saves every write from a killed store', async () => {
  const command = await bundleCli()
  const runbook = new Runbook(command, 'Export a stopped store')
  const root = await testDirectory()
  // With two replicas, both stores have every acknowledged write in their logs.
  const config = quickConfigFlags(root, '[replication]\nmax-replicas = 2')
  const lost = await startNode({ command, flags: [...anyPorts, ...config, '-s', `${root}/lost`] })
  const storeFlags = ['--addr', '127.0.0.1:0', '--status-addr=', '--pd-endpoints', lost.pd]
  const survivor = await startNode({ command, flags: [...storeFlags, ...config, '-s', `${root}/survivor`] })
  await waitForReplicas([lost.pd], 2)
  const keys = Array.from({ length: 50 }, (_, index) => `key-${index}`)
  {
    await using client = await connect({ pd: [lost.pd] })
    for (const key of keys) {
      await client.raw.put(key, `raw ${key}`)
      await client.txn((txn) => [txn.put(key, key), txn.put(`${key}-long`, key.padEnd(300))])
    }
    await Promise.all([lost.stop('SIGKILL'), survivor.stop('SIGKILL')])
  }

  const BACKUP = `${root}/backup`
  expect(await runbook.run('recover export', { DATA_DIR: `${root}/survivor`, BACKUP })).toContain('This was a dry run')
  const { pd } = await startNode({ command, flags: [...anyPorts, '-s', `${root}/new`] })
  await runbook.run('stratakv restore', { PD: pd, BACKUP })
  await using client = await connect({ pd: [pd] })
  for (const key of keys) {
    expect(text(await client.raw.get(key))).toBe(`raw ${key}`)
    const values = await client.txn((txn) => Promise.all([txn.get(key), txn.get(`${key}-long`)]))
    expect(values.map(text)).toEqual([key, key.padEnd(300)])
  }
})
