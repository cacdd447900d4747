import { randomBytes } from 'node:crypto'
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KiB } from '@stratakv/core'
import { levelSignals } from '@stratakv/flow-control/level'
import { ClassicLevel } from 'classic-level'
import { expect, it, onTestFinished } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../../test/node-fs-faults.ts'

async function createDatabase(): Promise<ClassicLevel<string, Buffer>> {
  const path = await mkdtemp(join(tmpdir(), 'level-signals-'))
  const db = new ClassicLevel<string, Buffer>(path, { valueEncoding: 'buffer' })
  onTestFinished(async () => {
    await db.close()
    await rm(path, { recursive: true })
  })
  return db
}

/** Adds one file to L0: LevelDB flushes its WAL there on open. */
async function writeAndReopen(db: ClassicLevel<string, Buffer>): Promise<void> {
  await db.put('key', randomBytes(KiB(1)))
  await db.close()
  await db.open()
}

it('follows a database that is opened, closed, reopened and compacted', async () => {
  const db = await createDatabase()
  const signals = levelSignals(db)
  expect(signals.backlogs()).toEqual([])
  await db.open()
  for (let level0Files = 0; level0Files < 3; level0Files++) {
    expect(db.getProperty('leveldb.num-files-at-level0')).toBe(String(level0Files))
    expect(signals.backlogs()).toMatchObject([{ level0Files, pendingCompactionBytes: 0 }])
    await writeAndReopen(db)
  }
  expect(signals.backlogs()).toMatchObject([{ level0Files: 3 }])
  await db.compactRange('a', 'z')
  expect(signals.backlogs()).toMatchObject([{ level0Files: 0 }])
  await db.close()
  expect(signals.backlogs()).toEqual([])
})

it('reports an unreadable MANIFEST at the start, and keeps the last backlog later', async () => {
  const db = await createDatabase()
  await writeAndReopen(db)
  const signals = levelSignals(db)
  await rename(join(db.location, 'CURRENT'), join(db.location, 'moved'))
  expect(() => levelSignals(db)).toThrow(/CURRENT/)
  expect(signals.backlogs()).toMatchObject([{ level0Files: 1 }])
})

it('rejects a sublevel, which has no location', async () => {
  const db = await createDatabase()
  expect(() => levelSignals(db.sublevel('users') as never)).toThrow(/db\.location/)
})

it.runIf(canListOpenFiles)('leaks no file at any fault', async () => {
  const db = await createDatabase()
  await db.open()
  await db.close()
  const read = async (location: string) => levelSignals({ location, status: 'open' })
  // The sweep makes each file call fail in turn, and fails at a leak.
  const failedCallCount = await expectNoLeakAtAnyNodeFsFault(read, db.location)
  expect(failedCallCount, 'file calls on CURRENT and the MANIFEST that were made to fail').toBeGreaterThan(3)
})
