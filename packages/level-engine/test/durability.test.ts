import { execFile, spawnSync } from 'node:child_process'
import { cp, mkdtemp, readdir, readFile, rm, stat, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { columnFamilies } from '@stratakv/core'
import { openLevelEngine } from '@stratakv/level-engine'
import { describe, expect, it } from 'vitest'
import { readSyncTrace, type SyncTrace } from './process/sync-trace.ts'

// Killing a process does not test syncs, because the page cache survives. So these tests check the order of system
// calls: when the process prints that a write is durable, no WAL may have unsynced bytes.

const strace = spawnSync('strace', ['-f', '-o', '/dev/null', 'true'])
const skipReason =
  strace.error !== undefined
    ? 'strace is not installed'
    : strace.status !== 0
      ? 'strace is not permitted here'
      : undefined

const inProcess = (name: string): string => fileURLToPath(new URL(`./process/${name}`, import.meta.url))

async function trace(scenario: string): Promise<SyncTrace> {
  const directory = await mkdtemp(join(tmpdir(), 'level-trace-'))
  try {
    const output = join(directory, 'trace')
    const calls = 'trace=write,writev,pwrite64,fdatasync,fsync,unlink,unlinkat'
    const node = [
      process.execPath,
      '--conditions=stratakv-source',
      '--import',
      inProcess('../../../../test/run-typescript.mjs'),
    ]
    const writer = [inProcess('acknowledging-writer.ts'), scenario, join(directory, 'db')]
    await promisify(execFile)('strace', ['-f', '-y', '-s', '80', '-e', calls, '-o', output, ...node, ...writer])
    return readSyncTrace((await readFile(output, 'utf8')).split('\n'))
  } finally {
    await rm(directory, { recursive: true })
  }
}

it('recovers a batch atomically if the WAL ends in the middle of it', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'level-torn-'))
  try {
    const path = join(directory, 'db')
    const cell = (index: number): Uint8Array => new TextEncoder().encode(`cell ${index}`)
    const batch = (value: number) =>
      Array.from({ length: 20 }, (_, index) => ({
        type: 'put' as const,
        cf: columnFamilies[index % columnFamilies.length]!,
        key: cell(index),
        value: new Uint8Array(3000).fill(value),
      }))
    const engine = await openLevelEngine({ path })
    await engine.write(batch(1), { sync: true })
    const log = (await readdir(path)).find((name) => name.endsWith('.log'))!
    const firstEnd = (await stat(join(path, log))).size
    await engine.write(batch(2), { sync: true })
    const secondEnd = (await stat(join(path, log))).size
    // The second batch is larger than a WAL block (32 KiB), so LevelDB fragments it. Some truncation points are at
    // fragment boundaries.
    const cuts = [firstEnd, firstEnd + 1, firstEnd + 8, 65_536, 65_537, 98_304, secondEnd - 1, secondEnd]
    for (const [round, cut] of cuts.entries()) {
      const copy = join(directory, `copy ${round}`)
      await cp(path, copy, { recursive: true })
      await truncate(join(copy, log), cut)
      const after = await openLevelEngine({ path: copy })
      const found = new Set<number>()
      for (const { cf, key } of batch(0)) {
        const value = await after.get(cf, key)
        for (const byte of value ?? [0]) found.add(byte)
      }
      expect([cut, ...found]).toEqual([cut, cut === secondEnd ? 2 : 1])
      await after.close()
    }
    await engine.close()
  } finally {
    await rm(directory, { recursive: true })
  }
})

describe('durability, checked with strace', () => {
  it.skipIf(skipReason)(
    `syncs every log before it acknowledges${skipReason ? ` (skipped: ${skipReason})` : ''}`,
    async () => {
      const { checkpoints, logs } = await trace('engine')
      const acknowledged = checkpoints.filter(({ text }) => text.startsWith('ACK'))
      expect(
        acknowledged.map(({ text, unsyncedLogs }) => `${text}: ${unsyncedLogs.join(' ') || 'all synced'}`),
      ).toEqual([
        ...Array.from({ length: 10 }, (_, index) => `ACK synced write ${index}: all synced`),
        'ACK syncWal in one log: all synced',
        'ACK syncWal after a switch: all synced',
        'ACK synced write that switched: all synced',
        'ACK group: all synced',
        'ACK synced delete range: all synced',
      ])
      // Checks the scenario itself: there must have been unsynced bytes and several logs.
      expect(checkpoints.find(({ text }) => text === 'WROTE unsynced write')?.unsyncedLogs.length).toBe(1)
      expect(logs.length).toBeGreaterThan(3)
      // The 50 writes of the group must have been a single write to LevelDB. They fit in its buffer of 4 KiB, so there was one system call.
      const group = checkpoints.findIndex(({ text }) => text === 'WROTE group')
      expect(checkpoints[group]!.logWriteCount - checkpoints[group - 1]!.logWriteCount).toBe(1)
    },
  )

  it.skipIf(skipReason)(
    `is needed: LevelDB alone leaves a full log unsynced${skipReason ? ` (skipped: ${skipReason})` : ''}`,
    async () => {
      const { logs, neverSynced } = await trace('leveldb alone')
      // The batch went to the first log, and the synced put to the second. The first log was never synced.
      expect(logs.length).toBe(2)
      expect(neverSynced).toContain(logs[0])
      expect(neverSynced).not.toContain(logs[1])
    },
  )
})
