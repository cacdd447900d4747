import {
  EngineCorruptionError,
  EnginePoisonedError,
  type KvEngine,
  NoSpaceError,
  type RaftLogChange,
  RaftLogCorruptionError,
} from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { describeRaftLog, RaftLogGenerator, ReferenceRaftLog } from '@stratakv/core/internal/compliance'
import { createMemoryEngine } from '@stratakv/memory'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import { describe, expect, it } from 'vitest'
import { entryKey } from '../../src/kv-engine/raft-keys.ts'
import { indexRange } from '../index-range.ts'
import { recordingEngine, replayed } from './engine-doubles.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const append = (regionId: number, firstIndex: number, ...entries: string[]): RaftLogChange => ({
  type: 'append',
  regionId,
  firstIndex,
  entries: entries.map(bytes),
})
/** Appends `count` entries, each of which is its index as text. */
const many = (regionId: number, firstIndex: number, count: number): RaftLogChange =>
  append(regionId, firstIndex, ...Array.from({ length: count }, (_, at) => `${firstIndex + at}`))
const put = (regionId: number, key: string, value: string): RaftLogChange => ({
  type: 'put',
  regionId,
  key: bytes(key),
  value: bytes(value),
})
const unsynced = { sync: false }
/** The sizes of the engine's keys: a prefix, the region id and a suffix, and for an entry also its index. */
const stateKeyBytes = 2 + 8 + 1
const entryKeyBytes = stateKeyBytes + 8

/** Each key of the raft column family with its value, in hex. */
async function keysOf(engine: KvEngine): Promise<string[]> {
  const keys: string[] = []
  const iterator = engine.iterate('raft')
  for (let found = await iterator.seekToFirst(); found; found = await iterator.next())
    keys.push(`${toHex(iterator.key)} ${toHex(iterator.value)}`)
  iterator.close()
  return keys
}

async function caught(call: () => unknown): Promise<unknown> {
  try {
    await call()
  } catch (error) {
    return error
  }
  return undefined
}

it('writes the bytes that FORMAT.md shows', async () => {
  const engine = createMemoryEngine()
  const log = await openKvRaftLog({ engine }, { maxPointDeletes: 1 })
  await log.write([append(2, 7, 'e'), put(2, 'R', 's'), put(2, 'RR', 't'), append(2 ** 40, 1, 'x')], unsynced)
  expect(await keysOf(engine)).toEqual([
    '01020000000000000002010000000000000007 65',
    '0102000000000000000202 73',
    '01020000000000000002805252 74',
    '01020000010000000000010000000000000001 78',
  ])
})

describe('groups', () => {
  it('merge the calls of one tick into one engine batch, synced if any requests it', async () => {
    const engine = recordingEngine()
    const log = await openKvRaftLog({ engine })
    const written = await Promise.all([
      log.write([append(1, 1, 'a')], unsynced),
      log.write([append(2, 1, 'b')], { sync: true }),
      log.write([put(1, 'R', 'c')], unsynced),
    ])
    expect(engine.operations).toMatchObject([{ type: 'write', sync: true, batch: [{}, {}, {}] }])
    expect(written, 'bytes of each call').toEqual([entryKeyBytes + 1, entryKeyBytes + 1, stateKeyBytes + 1])
    await log.close()
  })

  it('serve reads from a snapshot until the write completes, then release it', async () => {
    let open = (): void => {}
    let isGated = false
    const engine = recordingEngine(() => (isGated ? new Promise<void>((resolve) => (open = resolve)) : undefined))
    const log = await openKvRaftLog({ engine })
    await log.write([append(1, 1, 'a', 'b', 'c'), put(1, 'k', 'v')], unsynced)
    expect(engine.openSnapshots.size).toBe(0)
    isGated = true
    const running = log.write(
      [append(1, 2, 'B'), { type: 'compact', regionId: 1, index: 2 }, put(1, 'k', 'w')],
      unsynced,
    )
    await Promise.resolve()
    await Promise.resolve()
    // The engine itself may already expose the write.
    await Promise.resolve()
    expect(engine.openSnapshots.size).toBe(1)
    expect((await log.entries(1, 1, 4)).map((entry) => String.fromCharCode(...entry))).toEqual(['a', 'b', 'c'])
    expect(log.get(1, bytes('k'))).toEqual(bytes('v'))
    open()
    await running
    expect(engine.openSnapshots.size).toBe(0)
    expect(indexRange(log, 1)).toEqual({ first: 2, last: 2 })
    expect(await log.entry(1, 2)).toEqual(bytes('B'))
    isGated = false
    await log.close()
  })
})

describe('long logs', () => {
  it('are read in chunks from one snapshot, within a byte limit', async () => {
    const engine = recordingEngine()
    const log = await openKvRaftLog({ engine })
    await log.write([many(1, 1, 5000)], unsynced)
    const all = await log.entries(1, 1, 5001)
    expect(all).toHaveLength(5000)
    expect(all.at(-1)).toEqual(bytes('5000'))

    // From index 1000 on, each entry has four bytes.
    const limited = await log.entries(1, 1000, 5001, { maxBytes: 1000 * 4 + 1 })
    expect(limited).toHaveLength(1000)
    expect(limited.at(-1)).toEqual(bytes('1999'))
    expect(await log.entries(1, 1, 5001, { maxBytes: 0 }), 'the first entry is always returned').toHaveLength(1)
    expect(engine.openSnapshots.size).toBe(0)
    await log.close()
  })

  it('are compacted after the write, by one range delete', async () => {
    const engine = recordingEngine()
    const log = await openKvRaftLog({ engine })
    await log.write([many(1, 1, 9000)], unsynced)
    engine.operations.length = 0
    await log.write([{ type: 'compact', regionId: 1, index: 8000 }], unsynced)
    await log.sync()
    // The first write records the new first index, the next removes that record again, and the last is the sync.
    expect(engine.operations.map(({ type }) => type)).toEqual(['write', 'deleteRange', 'write', 'write'])
    expect(await keysOf(engine)).toHaveLength(9000 - 8000 + 1)
    await log.close()
  })

  it('may restart at a lower index after a compaction in the same write', async () => {
    const engine = recordingEngine()
    const log = await openKvRaftLog({ engine }, { maxPointDeletes: 3 })
    await log.write([many(1, 10, 20)], unsynced)
    await log.write([{ type: 'clean', regionId: 1 }, append(1, 5, 'a', 'b', 'c', 'd', 'e', 'f', 'g')], unsynced)
    expect(indexRange(log, 1)).toEqual({ first: 5, last: 11 })
    expect(await log.entry(1, 11)).toEqual(bytes('g'))
    expect(await keysOf(engine), 'only the new entries remain').toHaveLength(7)
    await log.close()
  })
})

describe('opening', () => {
  it('takes a few seeks a region, whatever the length of the logs', async () => {
    const engine = recordingEngine()
    const log = await openKvRaftLog({ engine })
    const regionCount = 20
    for (let id = 1; id <= regionCount; id++)
      await log.write([many(id, 100, 500), put(id, 'R', 's'), put(id, 'k', 'v')], unsynced)
    const before = await describeRaftLog(log)
    Object.assign(engine.counts, { steps: 0, seeks: 0 })
    const again = await openKvRaftLog({ engine })
    expect(engine.counts.seeks).toBeLessThanOrEqual(2 * regionCount + 1)
    expect(engine.counts.steps).toBeLessThanOrEqual(4 * regionCount)
    expect(await describeRaftLog(again)).toEqual(before)
    await log.close()
  })

  it('leaves foreign keys alone', async () => {
    const engine = createMemoryEngine()
    // A key of the log starts with the prefix 0102, a region id of 8 bytes, and a suffix of 1 byte.
    const foreign = [
      '0102000000000000000103', // TiKV's apply state, with the suffix 03.
      '0102', // Only the prefix.
      '0102000000000000000101FF', // The suffix of an entry, but an index of 1 byte instead of 8.
      '0103000000000000000101', // Another prefix.
    ]
    const fromHex = (hex: string) => Uint8Array.from(hex.match(/../g)!, (byte) => Number.parseInt(byte, 16))
    await engine.write(
      foreign.map((hex) => ({ type: 'put', cf: 'raft', key: fromHex(hex), value: bytes('x') })),
      unsynced,
    )
    const log = await openKvRaftLog({ engine })
    expect(log.regions()).toEqual([])
    await log.write([append(1, 1, 'a'), put(1, 'R', 'b'), { type: 'clean', regionId: 1 }], unsynced)
    expect(await keysOf(engine)).toEqual(foreign.map((key) => `${key} ${toHex(bytes('x'))}`).sort())
    await log.close()
  })

  for (const maxPointDeletes of [2, 4096]) {
    it(`recovers whole writes after a crash at any engine operation (point delete limit ${maxPointDeletes})`, {
      tags: 'long',
    }, async () => {
      for (const seed of [3, 7, 31, 127]) {
        const generator = new RaftLogGenerator(seed)
        const model = new ReferenceRaftLog()
        const engine = recordingEngine()
        const log = await openKvRaftLog({ engine }, { maxPointDeletes })
        /** The state of the log, by the number of engine operations after which it must be found. */
        const states: { readonly operationCount: number; readonly state: string[] }[] = []
        for (let step = 0; step < 60; step++) {
          const before = engine.operations.length
          const changes = generator.changes(model)
          if (!model.write(changes)) {
            expect(await caught(() => log.write(changes, unsynced))).toBeInstanceOf(Error)
            continue
          }
          await log.write(changes, unsynced)
          // The write takes effect before its range deletes run.
          await log.sync()
          // Recovery finds the previous state before the write's first engine operation, and the new state after it.
          states.push({ operationCount: before, state: states.at(-1)?.state ?? [] })
          states.push({ operationCount: before + 1, state: model.describe() })
        }
        for (let count = 0; count <= engine.operations.length; count++) {
          const expected = states.findLast(({ operationCount }) => operationCount <= count)?.state ?? []
          for (const part of ['all', 'half'] as const) {
            const crashed = await replayed(engine.operations.slice(0, count), part)
            const after = await openKvRaftLog({ engine: crashed }, { maxPointDeletes })
            const where = `seed ${seed}, after ${count} operations, ${part} of the last`
            expect(await describeRaftLog(after), where).toEqual(expected)
            // Recovery completed any pending compaction, and no compacted entry remains.
            const keyCount = (await keysOf(crashed)).length
            let liveCount = 0
            for (const id of after.regions()) liveCount += (await after.values(id)).length + lengthOf(after, id)
            expect(keyCount, where).toBe(liveCount)
            await after.close()
          }
        }
        await log.close()
      }
    })
  }
})

function lengthOf(
  log: { firstIndex(id: number): number | undefined; lastIndex(id: number): number | undefined },
  id: number,
) {
  const first = log.firstIndex(id)
  return first === undefined ? 0 : log.lastIndex(id)! - first + 1
}

describe('errors', () => {
  it('in a write poison the log, and readers keep seeing the previous state', async () => {
    let failure: Error | undefined
    const engine = recordingEngine(() => {
      if (failure !== undefined) throw failure
    })
    const log = await openKvRaftLog({ engine })
    await log.write([append(1, 1, 'a', 'b')], unsynced)
    failure = new NoSpaceError('/disk')
    const outcomes = await Promise.allSettled([
      log.write([append(1, 2, 'B', 'C')], unsynced),
      log.write([append(1, 4, 'D')], { sync: true }),
    ])
    expect(outcomes.map((outcome) => outcome.status === 'rejected' && outcome.reason)).toEqual([failure, failure])
    failure = undefined
    const rejected = await caught(() => log.write([append(1, 3, 'c')], unsynced))
    expect(rejected).toHaveProperty('code', 'RAFT_LOG_POISONED')
    expect((rejected as Error).cause).toBeInstanceOf(NoSpaceError)
    expect(await describeRaftLog(log)).toEqual(['1 from 1: [61] [62];'])
    await log.close()
    expect(engine.openSnapshots.size).toBe(0)
  })

  it('in a deferred range delete do not fail the write, but poison the next one', async () => {
    const engine = recordingEngine((operation) => {
      if (operation.type === 'deleteRange') throw new NoSpaceError('/disk')
    })
    const log = await openKvRaftLog({ engine }, { maxPointDeletes: 2 })
    await log.write([many(1, 1, 10)], unsynced)
    await log.write([{ type: 'compact', regionId: 1, index: 9 }], unsynced)
    expect(log.firstIndex(1)).toBe(9)
    expect(await log.entry(1, 9)).toEqual(bytes('9'))
    expect(await caught(() => log.write([many(1, 11, 1)], unsynced))).toHaveProperty('code', 'RAFT_LOG_POISONED')
    await log.close()
  })

  it('of the engine are translated into Raft log errors', async () => {
    const engine = createMemoryEngine()
    const log = await openKvRaftLog({ engine: { ...recordingEngine(undefined, engine) } }, { name: '/logs' })
    await log.write([append(1, 1, 'a', 'b', 'c')], unsynced)
    await engine.deleteRange('raft', entryKey(1, 2), entryKey(1, 3), unsynced)
    const missing = await caught(() => log.entries(1, 1, 4))
    expect(missing).toBeInstanceOf(RaftLogCorruptionError)
    expect(String(missing)).toContain('/logs is corrupted: region 1: entry 2 is missing')
    expect(await log.entry(1, 3)).toEqual(bytes('c'))
    await log.close()

    const failing = recordingEngine()
    const unreadable = await openKvRaftLog({ engine: failing })
    await unreadable.write([append(1, 1, 'a')], unsynced)
    failing.getMany = async () => {
      throw new EngineCorruptionError('/db/7.ldb', 'block checksum')
    }
    const corrupted = await caught(() => unreadable.entry(1, 1))
    expect(corrupted).toBeInstanceOf(RaftLogCorruptionError)
    expect((corrupted as RaftLogCorruptionError).path).toBe('/db/7.ldb')
    failing.write = async () => {
      throw new EnginePoisonedError('an earlier write failed')
    }
    const rejected = await caught(() => unreadable.write([append(1, 2, 'b')], unsynced))
    expect(rejected).toHaveProperty('code', 'RAFT_LOG_POISONED')
    await unreadable.close()
  })

  it('rejects an oversized write entirely, and remains usable', async () => {
    const log = await openKvRaftLog({ engine: createMemoryEngine() })
    const entry = new Uint8Array(1024 * 1024)
    const tooLarge: RaftLogChange = { type: 'append', regionId: 1, firstIndex: 1, entries: Array(512).fill(entry) }
    expect(await caught(() => log.write([put(1, 'k', 'v'), tooLarge], unsynced))).toHaveProperty(
      'code',
      'RAFT_LOG_BATCH_TOO_LARGE',
    )
    expect(log.regions()).toEqual([])
    expect(await log.write([append(1, 1, 'a')], unsynced)).toBe(entryKeyBytes + 1)
    await log.close()
  })
})
