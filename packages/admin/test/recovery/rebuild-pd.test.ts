// @module-tag slow
import { existsSync } from 'node:fs'
import { cp, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { composeTimestamp, physicalMs } from '@stratakv/core'
import { appendTs, createRollback, encodeKey, encodeWrite } from '@stratakv/mvcc'
import { dataKey } from '@stratakv/raftstore'
import { DataDirectoryInUseError, type StorageNode } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { backUpCluster, type PdRebuildOptions, type PdRebuildPlan, rebuildPd, writeSurvey } from '../../src/index.ts'
import { pdOf, StoppedNode, splitAt } from '../support/stopped-node.ts'

const hourMs = 3_600_000
const accept = { futureTimestamps: 'accept' } as const
const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)
const issue = async (node: StorageNode) => ({
  id: await pdOf(node).allocateIds(1),
  timestamp: await pdOf(node).timestamps(1),
})

async function rebuild(directory: string, options: Partial<PdRebuildOptions> = {}): Promise<PdRebuildPlan> {
  let found: PdRebuildPlan | undefined
  const confirm = (plan: PdRebuildPlan) => {
    found = plan
    return true
  }
  await rebuildPd(directory, { confirm, ...options })
  return found!
}

const losePd = ({ dataDir }: StoppedNode) => rm(`${dataDir}/pd`, { recursive: true })

async function expectContinues(stopped: StoppedNode, last: { id: number; timestamp: bigint }) {
  const next = await stopped.run(issue)
  expect(next.id).toBeGreaterThan(last.id)
  expect(next.timestamp).toBeGreaterThan(last.timestamp)
  return next
}

/** Moves the TSO far ahead of the clock, and the ids far ahead of the margin. */
async function jumpAhead(node: StorageNode): Promise<void> {
  await pdOf(node).advanceTimestamps(composeTimestamp(Date.now() + hourMs, 0))
  for (let count = 0; count < 300; count++) await pdOf(node).allocateIds(1_000_000)
}

describe('a rebuild of PD', () => {
  it('repeats no id, even if PD is lost again before a store has recorded one', async () => {
    const stopped = await StoppedNode.create()
    let last = await stopped.run(issue)
    for (let round = 0; round < 2; round++) {
      await losePd(stopped)
      await rebuild(stopped.dataDir)
      last = await expectContinues(stopped, last)
    }
  })

  it("does not move the cluster's time to a record in the future without a decision", async () => {
    const stopped = await StoppedNode.create({ 'storage.api-version': 2 })
    await stopped.run((node) => node.raw.put('invoice', 'kept', { ttlSeconds: 86_400 }))
    const future = composeTimestamp(Date.now() + 48 * hourMs, 0)
    const key = dataKey(appendTs(encodeKey(Buffer.from('x\0\0\0key')), future))
    await stopped.writeToEngine([{ type: 'put', cf: 'write', key, value: encodeWrite(createRollback(future, false)) }])
    await losePd(stopped)
    await expect(rebuild(stopped.dataDir)).rejects.toThrow(
      /A record of key 780000006B6579 in store \d+ has the time .* --future-timestamps/,
    )
    expect(existsSync(`${stopped.dataDir}/pd`)).toBe(false)
    const { warnings } = await rebuild(stopped.dataDir, { futureTimestamps: 'ignore' })
    expect(warnings).toEqual([expect.stringContaining('It is ignored')])
    expect(text(await stopped.run((node) => node.raw.get('invoice')))).toBe('kept')
  })

  it('finds ids and timestamps that are only in the Raft log', { tags: 'long' }, async () => {
    const stopped = await StoppedNode.create()
    const last = await stopped.runUnapplied(async (node) => {
      await jumpAhead(node)
      await splitAt(node, 'm')
      await node.txn((txn) => txn.put('z', 'value'))
      return issue(node)
    })
    await losePd(stopped)
    expect((await rebuild(stopped.dataDir, accept)).warnings).toEqual([
      expect.stringContaining("ahead of this machine's clock"),
    ])
    await expectContinues(stopped, last)
    expect(text(await stopped.run((node) => node.txn((txn) => txn.get('z'))))).toBe('value')
  })

  it('looks beyond a surviving PD that lags, and keeps its settings', { tags: 'long' }, async () => {
    const stopped = await StoppedNode.create()
    const oldRevision = await stopped.run(async (node) => {
      await pdOf(node).records.replace('setting', 0, 'kept')
      return pdOf(node).etcd.revision
    })
    await stopped.run((node) => backUpCluster(node, `${stopped.root}/full`))
    await cp(`${stopped.dataDir}/pd`, `${stopped.root}/member/pd`, { recursive: true })
    const last = await stopped.run(async (node) => {
      await jumpAhead(node)
      await splitAt(node, 'm')
      await node.txn((txn) => txn.put('a', 'value'))
      return issue(node)
    })
    await writeFile(`${stopped.dataDir}/pd/metadata.log`, 'garbage'.repeat(10))
    await writeSurvey(`${stopped.root}/member`, `${stopped.root}/survey`)
    const plan = await rebuild(stopped.dataDir, { ...accept, from: [`${stopped.root}/survey`] })
    expect(plan).toMatchObject({ regionCount: 2, metadataOrigin: expect.stringMatching(/member$/) })
    expect(await readFile(`${plan.directory}/metadata.log${plan.backupSuffix}`, 'utf8')).toContain('garbage')
    await expectContinues(stopped, last)
    await stopped.run(async (node) => {
      const [record] = await pdOf(node).records.read('setting')
      expect(record!.text).toBe('kept')
      expect(await pdOf(node).records.replace('setting', record!.revision, 'changed')).toBe(true)
      expect(pdOf(node).etcd.revision).toBeGreaterThan(oldRevision + 1_000_000)
      await expect(backUpCluster(node, `${stopped.root}/changes`, { since: `${stopped.root}/full` })).rejects.toThrow(
        'cannot account for all data',
      )
    })
  })

  it('does not trust a clock that is behind the files, and accepts known bounds', { tags: 'long' }, async () => {
    const stopped = await StoppedNode.create()
    await losePd(stopped)
    const laterMs = Date.now() + hourMs
    await utimes(`${stopped.dataDir}/STRATAKV`, laterMs / 1000, laterMs / 1000)
    await expect(rebuild(stopped.dataDir)).rejects.toThrow('The clock or a file of')
    expect(physicalMs((await rebuild(stopped.dataDir, accept)).timestampFloor)).toBeGreaterThan(laterMs)
    const known = { id: 2 ** 40, timestamp: composeTimestamp(laterMs + hourMs, 0) }
    await expect(rebuild(stopped.dataDir, { minTimestamp: known.timestamp })).rejects.toThrow('--min-timestamp has')
    await rebuild(stopped.dataDir, { ...accept, minId: known.id, minTimestamp: known.timestamp })
    await expectContinues(stopped, known)
    await stopped.run(async (node) => {
      await splitAt(node, 'm')
      await node.txn((txn) => txn.put('a', 'value'))
    })
    expect(text(await stopped.run((node) => node.txn((txn) => txn.get('a'))))).toBe('value')
  })

  it('finds API V2 raw timestamps, and recreates keyspaces', { tags: 'long' }, async () => {
    const stopped = await StoppedNode.create({ 'storage.api-version': 2 })
    await stopped.run((node) => pdOf(node).advanceTimestamps(composeTimestamp(Date.now() + hourMs, 0)))
    await stopped.run(async (node) => {
      for (const name of ['orders', 'billing']) {
        await pdOf(node).keyspaces.create({ name })
        await (await node.keyspace(name)).raw.put('key', name)
      }
    })
    await losePd(stopped)
    expect(await rebuild(stopped.dataDir, accept)).toMatchObject({
      apiVersions: ['V2'],
      addedKeyspaces: [1, 2].map((id) => ({ id, name: `recovered-${id}` })),
    })
    await rebuild(stopped.dataDir, { keyspaces: { orders: 1 } })
    await expect(rebuild(stopped.dataDir, { keyspaces: { orders: 2 } })).rejects.toThrow('belongs to another id')
    await stopped.run(async (node) => {
      expect((await pdOf(node).keyspaces.create({ name: 'new' })).id).toBe(3)
      expect(text(await (await node.keyspace('recovered-2')).raw.get('key'))).toBe('billing')
      // With a repeated timestamp, the old version would hide this one.
      await (await node.keyspace('orders')).raw.put('key', 'newer')
      expect(text(await (await node.keyspace('orders')).raw.get('key'))).toBe('newer')
    })
  })

  it('does not reuse the id of an empty keyspace', { tags: 'long' }, async () => {
    const stopped = await StoppedNode.create({ 'storage.api-version': 2 })
    await stopped.run(async (node) => {
      await pdOf(node).keyspaces.create({ name: 'empty' })
      const hasBoundary = (id: number) => node.store.regions.some(({ startKey }) => startKey[3] === id)
      await expect.poll(() => hasBoundary(1) && hasBoundary(2)).toBe(true)
    })
    await losePd(stopped)
    expect((await rebuild(stopped.dataDir)).addedKeyspaces).toEqual([{ id: 1, name: 'recovered-1' }])
  })

  it('changes nothing unless it can finish, and can follow an interrupted run', { tags: 'long' }, async () => {
    const [stopped, other] = [await StoppedNode.create(), await StoppedNode.create()]
    const { dataDir, root } = stopped
    const last = await stopped.run(async (node) => {
      await expect(rebuild(dataDir)).rejects.toThrow(DataDirectoryInUseError)
      return issue(node)
    })
    await losePd(stopped)
    await expect(rebuild(dataDir, { from: [other.dataDir] })).rejects.toThrow('different clusters')
    await expect(rebuild(dataDir, { from: [`${dataDir}/kv`] })).rejects.toThrow('neither a store nor')
    await expect(rebuild(`${root}/new`)).rejects.toThrow('--from')
    await expect(rebuild(`${dataDir}/kv`, { from: [dataDir] })).rejects.toThrow('is inside the data directory')
    await expect(writeSurvey(dataDir, `${other.dataDir}/STRATAKV`)).rejects.toThrow('is not a survey')
    await writeSurvey(dataDir, `${root}/survey`)
    await writeFile(`${root}/survey`, (await readFile(`${root}/survey`)).subarray(0, -1))
    await expect(rebuild(dataDir, { from: [`${root}/survey`] })).rejects.toThrow('corrupted')
    expect(await rebuildPd(dataDir, { confirm: () => false })).toBe(false)
    expect([`${dataDir}/pd`, `${root}/new`].map(existsSync)).toEqual([false, false])

    await cp(`${root}/survey`, `${dataDir}/pd/metadata.log.tmp`)
    await expect(stopped.run(issue)).rejects.toThrow('"PD is lost"')
    await rebuild(dataDir)
    await rebuild(dataDir)
    await expectContinues(stopped, last)
  })
})
