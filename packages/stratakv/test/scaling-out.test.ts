// @module-tag low-risk
// @module-tag long

import { writeFile } from 'node:fs/promises'
import { type Database, open } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { expect, it } from 'vitest'
import { collect } from '../../kv/test/open-database.ts'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts } from './support/node-process.ts'
import { Runbook, testDirectory } from './support/runbook.ts'
import { quickConfigFlags, startNode } from './support/test-cluster.ts'

async function entriesOf(db: Database) {
  const entries = []
  for await (const entry of db.list()) entries.push(entry)
  return entries
}

it('the guide "Scaling out" moves a directory to a server, and to clusters with either API version', async () => {
  const command = await bundleCli()
  const guide = { guide: 'scaling-out.md' }
  const root = await testDirectory()
  const DATA_DIR = `${root}/data`
  const sweepIntervalMs = Number.POSITIVE_INFINITY
  const embedded = await open(DATA_DIR, { sweepIntervalMs })
  await embedded.transaction((tx) => {
    for (let id = 0; id < 1000; id++) tx.set(['users', id], { name: `user ${id}`.padEnd(id) })
    tx.set(['sessions', 'live'], 1, { ttlMs: 3_600_000 })
    tx.set(['sessions', 'expired'], 1, { ttlMs: 1 })
  })
  await expect.poll(() => embedded.get(['sessions', 'expired'])).toBeUndefined()
  const expected = await entriesOf(embedded)
  await embedded.close()

  const serve = new Runbook(command, 'Share the data between machines', guide)
  expect(serve.block('stratakv server')).toBe('stratakv server --data-dir "$DATA_DIR"\n')
  const source = await startNode({ command, flags: [...anyPorts, '--data-dir', DATA_DIR] })
  {
    await using served = await open(`tikv://${source.pd}`, { sweepIntervalMs })
    expect(await entriesOf(served)).toEqual(expected)
  }

  const move = new Runbook(command, 'Move to another cluster', guide)
  const BACKUP = `${root}/backup`
  await move.run('stratakv backup', { OLD_PD: source.pd, BACKUP })
  for (const flags of [[], quickConfigFlags(root, '[storage]\napi-version = 2')]) {
    const { pd } = await startNode({ command, flags: [...anyPorts, ...flags, '-s', `${root}/${flags.length}`] })
    await move.run('stratakv restore', { NEW_PD: pd, BACKUP })
    await using moved = await open(`tikv://${pd}`)
    const changes = moved.watch(['sessions'])
    expect(await entriesOf(moved)).toEqual(expected)
    // The expiry index has moved too, so the new cluster deletes the expired key.
    for await (const change of changes) {
      expect(change).toMatchObject({ key: ['sessions', 'expired'], value: undefined })
      break
    }
  }
})

it('"Move to TiKV" keeps TTLs, watches and a queue working in strict mode', async () => {
  const move = new Runbook(await bundleCli(), 'Move to TiKV', { guide: 'scaling-out.md' })
  const root = await testDirectory()
  const [DATA_DIR, BACKUP, TIKV_CONFIG] = [`${root}/data`, `${root}/backup`, `${root}/tikv.toml`]
  {
    await using db = await open(DATA_DIR)
    await db.set(['sessions', 'live'], 1, { ttlMs: 3_600_000 })
    await new Queue(db.subspace(['jobs'])).enqueue('before')
  }
  await move.run('stratakv backup', { DATA_DIR, BACKUP })

  const useApplication = async (url: string) => {
    await using db = await open(url)
    expect(await db.getEntry(['sessions', 'live'])).toMatchObject({ value: 1, expiresAtMs: expect.any(Number) })
    const changes = db.watch(['sessions'], { from: (await db.snapshot()).timestamp })
    await db.set(['sessions', 'short'], 2, { ttlMs: 500 })
    expect((await collect(changes, 2)).map(({ value }) => value)).toEqual([2, undefined])

    const queue = new Queue(db.subspace(['jobs']))
    const events: unknown[] = []
    await using _ = queue.listen(({ payload }) => events.push(payload), { onError: (error) => events.push(error) })
    await expect.poll(() => queue.count()).toBe(0)
    await using producer = await open(url)
    await new Queue(producer.subspace(['jobs'])).enqueue('after')
    await expect.poll(() => events).toEqual(['before', 'after'])
  }
  for (const apiVersion of [1, 2]) {
    await writeFile(TIKV_CONFIG, `[storage]\napi-version = ${apiVersion}\nenable-ttl = ${apiVersion === 2}\n`)
    const { pd: TIKV_PD } = await startNode(move.node('playground', { TIKV_CONFIG, PD_PORT: '0' }))
    await move.run('"$BACKUP" --pd', { BACKUP, TIKV_PD })
    await useApplication(`tikv://${TIKV_PD}`)
    if (apiVersion === 2) {
      await move.run('--into', { BACKUP, TIKV_PD })
      await useApplication(`tikv://${TIKV_PD}/shop`)
    }
    const NODE_OPTIONS = `--conditions=stratakv-source --import ${new URL('../../../test/run-typescript.mjs', import.meta.url)}`
    expect(await move.run('client.gc', { TIKV_PD, NODE_OPTIONS })).toMatch(/safePoint: \D*\S*[1-9]\d{17}/)
  }
})
