// @module-tag rocksdb
import { execFile, spawn, spawnSync } from 'node:child_process'
import { cp, mkdtemp, readdir, readFile, rm, stat, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { columnFamilies, KiB } from '@stratakv/core'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { describe, expect, it } from 'vitest'
// Works for the logs of both engines, because they have the same names.
import { readSyncTrace, type SyncTrace } from './sync-trace.ts'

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
const writerArguments = (scenario: string, path: string): string[] => [
  '--conditions=stratakv-source',
  '--import',
  inProcess('../../../../test/run-typescript.mjs'),
  inProcess('acknowledging-writer.ts'),
  scenario,
  path,
]

async function withDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'rocksdb-durability-'))
  try {
    await body(directory)
  } finally {
    await rm(directory, { recursive: true })
  }
}

async function trace(scenario: string): Promise<SyncTrace> {
  let read: SyncTrace | undefined
  await withDirectory(async (directory) => {
    const output = join(directory, 'trace')
    const calls = 'trace=write,writev,pwrite64,fdatasync,fsync,unlink,unlinkat'
    const writer = [process.execPath, ...writerArguments(scenario, join(directory, 'db'))]
    await promisify(execFile)('strace', ['-f', '-y', '-s', '80', '-e', calls, '-o', output, ...writer])
    read = readSyncTrace((await readFile(output, 'utf8')).split('\n'))
  })
  return read!
}

/** On a busy machine the flush can delete the older log before the writer prints its line. Such a run proves less. */
async function traceWithTwoUnsyncedLogs(): Promise<SyncTrace> {
  for (let attempt = 0; attempt < 8; attempt++) {
    const result = await trace('engine')
    const { checkpoints } = result
    if (checkpoints.find(({ text }) => text === 'WROTE unsynced writes in two logs')?.unsyncedLogs.length === 2)
      return result
    expect(checkpoints.filter(({ text, unsyncedLogs }) => text.startsWith('ACK') && unsyncedLogs.length > 0)).toEqual(
      [],
    )
  }
  throw new Error('the scenario never had unsynced bytes in two logs')
}

it('recovers a batch atomically if the WAL ends in the middle of it', () =>
  withDirectory(async (directory) => {
    const path = join(directory, 'db')
    const cell = (index: number): Uint8Array => new TextEncoder().encode(`cell ${index}`)
    const batch = (value: number) =>
      Array.from({ length: 20 }, (_, index) => ({
        type: 'put' as const,
        cf: columnFamilies[index % columnFamilies.length]!,
        key: cell(index),
        value: new Uint8Array(3000).fill(value),
      }))
    const engine = await openRocksdbEngine({ path })
    await engine.write(batch(1), { sync: true })
    const log = (await readdir(path)).find((name) => name.endsWith('.log'))!
    const firstEnd = (await stat(join(path, log))).size
    await engine.write(batch(2), { sync: false })
    const secondEnd = (await stat(join(path, log))).size
    // The second batch is larger than a WAL block (32 KiB), so RocksDB fragments it. Some truncation points are at
    // fragment boundaries.
    const cuts = [firstEnd, firstEnd + 1, firstEnd + 8, 65_536, 65_537, 98_304, secondEnd - 1, secondEnd]
    for (const [round, cut] of cuts.entries()) {
      const copy = join(directory, `copy ${round}`)
      await cp(path, copy, { recursive: true })
      await truncate(join(copy, log), cut)
      const after = await openRocksdbEngine({ path: copy })
      const found = new Set<number>()
      for (const { cf, key } of batch(0)) {
        const value = await after.get(cf, key)
        for (const byte of value ?? [0]) found.add(byte)
      }
      expect([cut, ...found]).toEqual([cut, cut === secondEnd ? 2 : 1])
      await after.close()
    }
    await engine.close()
  }))

it('recovers all acknowledged writes after SIGKILL, in order and without gaps', { tags: 'long' }, () =>
  withDirectory(async (directory) => {
    const path = join(directory, 'db')
    // The process writes to several logs and tables. It is killed soon after it has printed this many lines, at an
    // arbitrary point.
    for (const minAcknowledged of [1, 300, 3000]) {
      const writer = spawn(process.execPath, writerArguments('until killed', path), {
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      let output = ''
      const last = () => Number(/WROTE (\d+)\n(?!.*WROTE \d+\n)/s.exec(output.slice(-100))?.[1] ?? -1)
      await new Promise<void>((resolve) => {
        writer.stdout.on('data', (chunk) => {
          output += String(chunk)
          if (last() >= minAcknowledged) writer.kill('SIGKILL')
        })
        writer.once('close', () => resolve())
      })
      expect(writer.signalCode).toBe('SIGKILL')
      const engine = await openRocksdbEngine({ path })
      const key = (index: number) => new TextEncoder().encode(`key ${String(index).padStart(6, '0')}`)
      for (let index = 0; index <= last(); index++) {
        const value = await engine.get('default', key(index))
        expect([index, value?.length, value?.[0]]).toEqual([index, KiB(1), index % 256])
      }
      await engine.close()
      await rm(path, { recursive: true })
    }
  }),
)

describe('durability, checked with strace', () => {
  it.skipIf(skipReason)(
    `syncs every log before it acknowledges${skipReason ? ` (skipped: ${skipReason})` : ''}`,
    { tags: 'long' },
    async () => {
      const { checkpoints, logs } = await traceWithTwoUnsyncedLogs()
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
      // The 50 writes of the group must have been a single write to RocksDB, which is one record and one system call.
      const group = checkpoints.findIndex(({ text }) => text === 'ACK group')
      expect(checkpoints[group]!.logWriteCount - checkpoints[group - 1]!.logWriteCount).toBe(1)
    },
  )
})
