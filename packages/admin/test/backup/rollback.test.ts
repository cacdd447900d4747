// @module-tag long
import { cp, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { StorageNode } from '@stratakv/server'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { anyPorts } from '../../../server/test/support/test-node.ts'
import { ClientCluster } from '../../src/backup/client-cluster.ts'
import { type BackupOptions, backUpCluster, describeBackup } from '../../src/index.ts'
import { contentOf, now, restored } from '../support/live-backup.ts'

let root: string
let node: StorageNode
let addresses: { 'embedded-pd.addr': string; 'server.addr': string }
const at = (name: string) => join(root, name)
const open = (ports: object) =>
  StorageNode.open({ dataDir: at('data'), config: { ...anyPorts, ...ports, 'cdc.min-ts-interval': 10 } })

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'stratakv-rollback-'))
  node = await open({})
  const { pd, store } = await node.serve()
  addresses = { 'embedded-pd.addr': pd, 'server.addr': store }
})
afterEach(async () => {
  await node.close()
  await rm(root, { recursive: true })
})

async function restart(whileStopped: () => Promise<void>): Promise<void> {
  await node.close()
  await whileStopped()
  node = await open(addresses)
  await node.serve()
}
const takeCopy = () => restart(() => cp(at('data'), at('copy'), { recursive: true }))
const putBack = (names = ['']) =>
  restart(async () => {
    for (const name of names) {
      await rm(at(`data/${name}`), { recursive: true })
      await cp(at(`copy/${name}`), at(`data/${name}`), { recursive: true })
    }
  })
const put = (key: string) => node.txn((txn) => txn.put(key, 'v'))
const backUp = (name: string, options: BackupOptions = {}) =>
  backUpCluster({ endpoints: [addresses['embedded-pd.addr']] }, at(name), options)

/** Starts a follower over the network, and resolves once it captures changes. */
async function startFollower(flushIntervalMs: number) {
  const controller = new AbortController()
  let isCapturing = false
  const onProgress: BackupOptions['onProgress'] = ({ checkpoint }) => {
    isCapturing ||= checkpoint !== undefined
  }
  const done = backUp('live', { follow: true, flushIntervalMs, signal: controller.signal, onProgress })
  const stop = () => {
    controller.abort()
    return done
  }
  onTestFinished(() =>
    stop().then(
      () => {},
      () => {},
    ),
  )
  done.catch(() => {})
  await expect.poll(() => isCapturing).toBe(true)
  return { done, stop }
}

async function awaitCheckpoint(): Promise<void> {
  const ts = await now(node)
  await expect.poll(async () => (await describeBackup(at('live'))).ts).toBeGreaterThan(ts)
}

describe.each([
  ['the whole data directory', ['']],
  ['only the store', ['kv', 'raft-engine']],
  ['only PD', ['pd']],
])('after %s is put back', (_, names) => {
  it('no backup of the lost history is continued, but a new one is', async () => {
    await put('kept')
    const follower = await startFollower(10)
    await takeCopy()
    await put('lost')
    await backUp('full')
    await backUp('first', { since: at('full') })
    await expect(backUp('interrupted', { signal: AbortSignal.abort() })).rejects.toThrow('aborted')
    await awaitCheckpoint()
    await putBack(names)
    await put('new')
    await expect(follower.done).rejects.toHaveProperty('code', 'BACKUP_HISTORY_FORKED')
    // A refusal is final: it must not leave a mark that lets the next attempt pass.
    for (const attempt of [1, 2]) {
      for (const parent of ['full', 'first', 'live'])
        await expect(backUp(`${parent}-${attempt}`, { since: at(parent) })).rejects.toHaveProperty(
          'code',
          'BACKUP_HISTORY_FORKED',
        )
      await expect(backUp('live', { follow: true })).rejects.toHaveProperty('code', 'BACKUP_HISTORY_FORKED')
      await expect(backUp('interrupted')).rejects.toHaveProperty('code', 'BACKUP_HISTORY_FORKED')
    }
    for (const name of ['first', 'live']) expect(await restored(at(name))).toEqual({ kept: 'v', lost: 'v' })
    await backUp('new')
    await restart(async () => {})
    await backUp('next', { since: at('new') })
    expect(await restored(at('next'))).toEqual(await contentOf(node, 'txn'))
  })
})

it('a copy of a backup from the lost history is not continued after its older copy was', async () => {
  await put('kept')
  await backUp('live')
  await takeCopy()
  await cp(at('live'), at('older'), { recursive: true })
  const lost = await startFollower(10)
  await put('lost')
  await awaitCheckpoint()
  await lost.stop()
  await rename(at('live'), at('offsite'))
  await rename(at('older'), at('live'))
  await putBack()
  const follower = await startFollower(10)
  await awaitCheckpoint()
  await follower.stop()
  await expect(backUp('mixed', { since: at('offsite') })).rejects.toHaveProperty('code', 'BACKUP_HISTORY_FORKED')
  await backUp('next', { since: at('live') })
  expect(await restored(at('next'))).toEqual({ kept: 'v' })
})

describe('a copy that is newer than the last checkpoint', () => {
  it('does not end the chain, and the follower drops the lost writes that it had read', async () => {
    await backUp('live')
    const follower = await startFollower(60_000)
    await takeCopy()
    await put('lost')
    // When a second subscriber has got past the write, the follower has been sent it too.
    const ts = await now(node)
    for await (const { checkpoint } of node.changes({ from: ts, lowLatency: false }).batches())
      if (checkpoint > ts + (1000n << 18n)) break
    await putBack()
    await put('new')
    await follower.stop()
    await backUp('changes', { since: at('live') })
    expect(await restored(at('changes'))).toEqual({ new: 'v' })
  })

  it('makes a full backup read its raw keys again', async () => {
    await node.raw.put('kept', 'v')
    const { scan } = ClientCluster.prototype
    onTestFinished(() => void Object.assign(ClientCluster.prototype, { scan }))
    ClientCluster.prototype.scan = async function* (request) {
      ClientCluster.prototype.scan = scan
      await takeCopy()
      await node.raw.put('lost', 'v')
      const batches = []
      for await (const pairs of scan.call(this, request)) batches.push(pairs)
      await putBack()
      yield* batches
    }
    await backUp('full', { mode: 'raw' })
    expect(await restored(at('full'))).toEqual({ kept: 'v' })
  })

  it('is not mixed with what a followed parent has recorded since', async () => {
    await backUp('live')
    await expect(
      backUp('child', { since: at('live'), follow: true, signal: AbortSignal.abort() }),
    ).resolves.toBeDefined()
    await takeCopy()
    const follower = await startFollower(10)
    await put('lost')
    await awaitCheckpoint()
    await follower.stop()
    await putBack()
    await put('new')
    await backUp('grandchild', { since: at('child') })
    expect(await restored(at('grandchild'))).toEqual({ new: 'v' })
  })
})
