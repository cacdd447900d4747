import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type FileSystem,
  KiB,
  NoSpaceError,
  type RaftLogChange,
  RaftLogCorruptionError,
  type RaftLogEngine,
  seededRandom,
  systemClock,
} from '@stratakv/core'
import { describeRaftLog, RaftLogGenerator, ReferenceRaftLog } from '@stratakv/core/internal/compliance'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog, type MemoryDisk } from '@stratakv/memory'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { faultyFileSystem } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { copyRaftLogs, isUnfinishedCopy, openRaftEngine } from '../src/index.ts'

const unsynced = { sync: false }
const append = (regionId: number, firstIndex: number, entries: readonly Uint8Array[]): RaftLogChange => ({
  type: 'append',
  regionId,
  firstIndex,
  entries,
})
const putKey = (regionId: number, key: Uint8Array): RaftLogChange => ({ type: 'put', regionId, key, value: key })

const onDisk = (fileSystem: FileSystem) =>
  openRaftEngine(
    { fileSystem, clock: systemClock() },
    { directory: '/log', targetFileSize: KiB(4), purgeThreshold: KiB(16), batchCompressionThreshold: 256 },
  )

async function withDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'copy-raft-logs-'))
  try {
    await body(directory)
  } finally {
    await rm(directory, { recursive: true })
  }
}

/** Makes random writes to `engine` and returns a description of its contents. */
async function fill(engine: RaftLogEngine, seed: number, steps = 120): Promise<string[]> {
  const generator = new RaftLogGenerator(seed, 12)
  const model = new ReferenceRaftLog()
  for (let step = 0; step < steps; step++) {
    const changes = generator.changes(model)
    if (model.write(changes)) await engine.write(changes, unsynced)
  }
  return model.describe()
}

async function caught(call: () => unknown): Promise<unknown> {
  try {
    await call()
  } catch (error) {
    return error
  }
  return undefined
}

describe('copyRaftLogs', () => {
  for (const [name, open] of [['RocksDB', (path: string) => openRocksdbEngine({ path })]] as const) {
    it(`copies from ${name} into Raft Engine and back, entry for entry`, { tags: 'long' }, () =>
      withDirectory(async (directory) => {
        for (const seed of [1, 2, 3]) {
          const source = await openKvRaftLog({ engine: await open(join(directory, `source-${seed}`)) })
          const state = await fill(source, seed)
          expect(state.length).toBeGreaterThan(3)
          const disk = createMemoryDisk({ random: seededRandom(seed) })
          const middle = await onDisk(disk)
          await copyRaftLogs(source, middle, { bytesPerBatch: 500 })
          await source.close()
          // Durable once it resolves: a power failure loses nothing.
          const afterCut = await onDisk(disk.cloneAfterPowerFailure())
          expect(await describeRaftLog(afterCut), `seed ${seed}, in Raft Engine`).toEqual(state)
          expect(await isUnfinishedCopy(afterCut)).toBe(false)
          await afterCut.close()
          const path = join(directory, `target-${seed}`)
          const target = await openKvRaftLog({ engine: await open(path) })
          await copyRaftLogs(middle, target)
          await Promise.all([middle.close(), target.close()])
          const again = await openKvRaftLog({ engine: await open(path) })
          expect(await describeRaftLog(again), `seed ${seed}, copied back`).toEqual(state)
          await again.close()
        }
      }),
    )
  }

  it('limits batches to the requested size for any log shape, and reports progress', async () => {
    const source = createMemoryRaftLog()
    const entries = (count: number, length: number) => Array.from({ length: count }, () => new Uint8Array(length))
    const [bytesPerBatch, largeEntryBytes] = [1000, 5000]
    await source.write(
      [
        append(1, 5, entries(1000, 10)),
        append(2, 1, entries(3, largeEntryBytes)),
        append(3, 7, entries(2500, 0)),
        putKey(4, new Uint8Array(900).fill(7)),
        putKey(4, new Uint8Array(901).fill(7)),
      ],
      unsynced,
    )
    const batchBytes: number[] = []
    const inner = createMemoryRaftLog()
    const target: RaftLogEngine = {
      ...delegate(inner),
      async write(changes, options) {
        const writtenBytes = await inner.write(changes, options)
        batchBytes.push(writtenBytes)
        return writtenBytes
      },
    }
    const seen: number[] = []
    const progress = await copyRaftLogs(source, target, {
      bytesPerBatch,
      onProgress: ({ entriesDone }) => seen.push(entriesDone),
    })
    expect(progress).toEqual({
      regionsDone: 4,
      regionsTotal: 4,
      entriesDone: 1000 + 3 + 2500,
      entriesTotal: 1000 + 3 + 2500,
      // `putKey` uses its key as the value too.
      bytesDone: 1000 * 10 + 3 * largeEntryBytes + 2 * (900 + 901),
    })
    // A batch may exceed its size by the entry that fills it.
    expect(Math.max(...batchBytes)).toBeLessThan(bytesPerBatch + largeEntryBytes + 10)
    expect(batchBytes.length).toBeGreaterThan(15)
    expect(seen).toEqual(seen.toSorted((left, right) => left - right))
    expect(await describeRaftLog(inner)).toEqual(await describeRaftLog(source))
  })

  it('rejects a non-empty target without modifying it', async () => {
    const [source, target] = [createMemoryRaftLog(), createMemoryRaftLog()]
    await fill(source, 1)
    await target.write([putKey(9, Uint8Array.of(1))], unsynced)
    expect(await caught(() => copyRaftLogs(source, target))).toHaveProperty('code', 'RAFT_LOG_NOT_EMPTY')
    expect(await describeRaftLog(target)).toEqual(['9; 01=[01]'])
  })

  it('rejects a source that is an unfinished copy', async () => {
    const [source, middle] = [createMemoryRaftLog(), createMemoryRaftLog()]
    await fill(source, 1)
    const stop = new AbortController()
    stop.abort(new Error('stopped'))
    expect(await caught(() => copyRaftLogs(source, middle, { signal: stop.signal }))).toBe(stop.signal.reason)
    expect(await caught(() => copyRaftLogs(middle, createMemoryRaftLog()))).toHaveProperty(
      'code',
      'RAFT_LOG_UNFINISHED_COPY',
    )
  })

  it('detects a source that changed during the copy, and leaves the target unfinished', async () => {
    for (const change of [
      append(1, 21, [new Uint8Array(3)]),
      { type: 'compact', regionId: 1, index: 15 },
      { type: 'clean', regionId: 2 },
      putKey(3, Uint8Array.of(1)),
    ] satisfies RaftLogChange[]) {
      const [source, target] = [createMemoryRaftLog(), createMemoryRaftLog()]
      await source.write(
        [append(1, 1, Array(20).fill(new Uint8Array(100))), append(2, 1, Array(5).fill(new Uint8Array(100)))],
        unsynced,
      )
      let changed: Promise<unknown> | undefined
      const onProgress = () => {
        changed ??= source.write([change], unsynced)
      }
      const error = await caught(() => copyRaftLogs(source, target, { bytesPerBatch: 300, onProgress }))
      expect(error, change.type).toHaveProperty('code', 'RAFT_LOG_SOURCE_CHANGED')
      await changed
      expect(await isUnfinishedCopy(target)).toBe(true)
    }
  })

  it('propagates read errors from the source', async () => {
    const source = createMemoryRaftLog()
    await fill(source, 1)
    const corrupt: RaftLogEngine = {
      ...delegate(source),
      entries: async () => {
        throw new RaftLogCorruptionError('/log/1', 17, 'checksum')
      },
    }
    const target = createMemoryRaftLog()
    expect(await caught(() => copyRaftLogs(corrupt, target))).toBeInstanceOf(RaftLogCorruptionError)
    expect(await isUnfinishedCopy(target)).toBe(true)
  })
})

describe('an interrupted copy', () => {
  it('is unfinished or complete after a power failure at any sync, and a retry completes it', {
    tags: 'long',
  }, async () => {
    for (const seed of [5, 6, 7]) {
      const source = await openKvRaftLog({ engine: createMemoryEngine() })
      const state = await fill(source, seed, 60)
      const disk = createMemoryDisk({ random: seededRandom(seed) })
      const clones: MemoryDisk[] = []
      const target = await onDisk(disk)
      const stop = disk.onSync(() => clones.push(disk.cloneAfterPowerFailure()))
      // Between syncs too: after any batch.
      await copyRaftLogs(source, target, {
        bytesPerBatch: 400,
        onProgress: () => clones.push(disk.cloneAfterPowerFailure()),
      })
      stop()
      await target.close()
      let completeCount = 0
      for (const [round, clone] of clones.entries()) {
        const where = `seed ${seed}, cut ${round}`
        const after = await onDisk(clone)
        const isUnfinished = await isUnfinishedCopy(after)
        const found = await describeRaftLog(after)
        if (!isUnfinished && found.length > 0) {
          completeCount++
          expect(found, where).toEqual(state)
        } else {
          await copyRaftLogs(source, after, { bytesPerBatch: 700 })
          expect(await describeRaftLog(after), where).toEqual(state)
          expect(await isUnfinishedCopy(after)).toBe(false)
        }
        await after.close()
      }
      expect(clones.length).toBeGreaterThan(10)
      expect(completeCount).toBeGreaterThan(0)
    }
  })

  it('fails on a full disk, and a retry restarts from the updated source', async () => {
    const source = await openKvRaftLog({ engine: createMemoryEngine() })
    await fill(source, 11)
    const disk = createMemoryDisk({ random: seededRandom(1) })
    for (const nth of [3, 9, 30]) {
      const faulty = faultyFileSystem(disk, {
        random: seededRandom(nth),
        rules: [{ on: ['append', 'write'], nth, fault: { type: 'error', errno: 'ENOSPC' } }],
      })
      const target = await onDisk(faulty)
      const error = await caught(() => copyRaftLogs(source, target, { bytesPerBatch: 300 }))
      expect(error).toBeInstanceOf(NoSpaceError)
      await target.close()
    }
    await source.write([{ type: 'clean', regionId: 1 }, append(77, 3, [Uint8Array.of(1)])], unsynced)
    const state = await describeRaftLog(source)
    const target = await onDisk(disk)
    expect(await isUnfinishedCopy(target)).toBe(true)
    await copyRaftLogs(source, target)
    expect(await describeRaftLog(target)).toEqual(state)
    await target.close()
  })

  it('leaves the target unfinished if the target engine fails', async () => {
    const disk = createMemoryDisk({ random: seededRandom(1) })
    const source = await onDisk(disk)
    const state = await fill(source, 12)
    const engine = createMemoryEngine()
    let writeCount = 0
    const failing = await openKvRaftLog({
      engine: {
        ...delegate(engine),
        async write(batch, options) {
          if (++writeCount === 8) throw new NoSpaceError('/kv')
          await engine.write(batch, options)
        },
        // Keep the engine: the next copy reopens it.
        close: async () => {},
      },
    })
    expect(await caught(() => copyRaftLogs(source, failing, { bytesPerBatch: 300 }))).toBeInstanceOf(NoSpaceError)
    await failing.close()
    const target = await openKvRaftLog({ engine })
    expect(await isUnfinishedCopy(target)).toBe(true)
    await copyRaftLogs(source, target, { bytesPerBatch: 300 })
    expect(await describeRaftLog(target)).toEqual(state)
    await Promise.all([source.close(), target.close()])
  })
})

/** An object with all methods of `inner` as its own properties, so that a test can replace some of them. */
function delegate<T extends object>(inner: T): T {
  const calls: Record<string, unknown> = {}
  for (let at: object = inner; at !== Object.prototype; at = Object.getPrototypeOf(at)) {
    for (const name of Object.getOwnPropertyNames(at)) {
      if (name === 'constructor' || name in calls) continue
      const value = Reflect.get(inner, name)
      calls[name] = typeof value === 'function' ? value.bind(inner) : value
    }
  }
  return calls as T
}
