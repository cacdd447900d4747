import { randomBytes } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { MiB, silentLogger } from '@stratakv/core'
import { type Config, StorageNode } from '@stratakv/server'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { temporaryDirectory } from '../../server/test/support/embedded.ts'
import { mountSmallDisk, whyNoMount } from '../../server/test/support/small-disk.ts'
import { restartWhenSpaceIsFree } from '../src/disk-full-restart.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

async function freeAddress(): Promise<string> {
  await using server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return `127.0.0.1:${(server.address() as { port: number }).port}`
}

it('a restart keeps the settings that were changed online, before the failure and after it', async () => {
  const open = (config: Partial<Config>) => StorageNode.open({ config })
  const addresses = { 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0', 'server.status-addr': '' }
  await using failed = await open({
    ...addresses,
    'storage.engine': 'memory',
    'storage.data-dir': temporaryDirectory(),
  })
  await failed.changeConfig({ 'raftstore.raft-log-gc-count-limit': 1234 })

  const clock = simulatedClock()
  const { signal } = new AbortController()
  const restarting = restartWhenSpaceIsFree(failed, open, { clock, logger: silentLogger(), signal })
  await failed.changeConfig({ 'storage.reserve-space': '2MiB' })
  await clock.advance(2000)

  await using restarted = await restarting
  expect(restarted.config['raftstore.raft-log-gc-count-limit']).toBe(1234)
  expect(restarted.config['storage.reserve-space']).toBe(MiB(2))
})

it.skipIf(whyNoMount())(
  'a node that has hit ENOSPC restarts by itself when there is space',
  { tags: 'long' },
  async () => {
    await using disk = await mountSmallDisk(32)
    const [config, other] = [join(disk.path, 'config.toml'), join(disk.path, 'other')]
    // Without a reserve, the store does not notice in time.
    await writeFile(config, '[storage]\nreserve-space = 0\n')
    const addresses = ['--addr', await freeAddress(), '--pd-addr', await freeAddress(), '--status-addr', '']
    const flags = [...addresses, '--data-dir', join(disk.path, 'data'), '--config', config]
    await using node = await NodeProcess.start({ command: await bundleCli(), flags })
    await using client = await connect({ pd: [node.pd], retriesDiskFull: false })
    await client.txn((txn) => txn.put('kept', 'safe'))

    await expect(writeFile(other, new Uint8Array(MiB(32)))).rejects.toHaveProperty('code', 'ENOSPC')
    await expect(client.raw.put('large', randomBytes(MiB(4)))).rejects.toThrow()
    await node.logged('the node will restart when there is space')
    await rm(other)
    await node.logged('the node has restarted')

    await client.txn(async (txn) => txn.put('copy', (await txn.get('kept'))!))
    expect((await node.stop('SIGTERM')).code).toBe(0)
  },
)
