// @module-tag low-risk
// @module-tag long
import { type Database, open } from '@stratakv/kv'
import { expect, it } from 'vitest'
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
