import { KiB, type Random, randomBelow, seededRandom, type Telemetry } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { openRaftEngine, type RaftEngineListener } from '../src/index.ts'
import { clock } from './crash/log-workload.ts'

/** Records all values of each metric, by name and labels. */
function recording(): { telemetry: Telemetry; recorded: Map<string, number[]>; declared: Set<string> } {
  const recorded = new Map<string, number[]>()
  const declared = new Set<string>()
  const record = (name: string, value: number, labels: readonly string[]): void => {
    const key = [name, ...labels].join(' ')
    recorded.set(key, [...(recorded.get(key) ?? []), value])
  }
  const metric = ({ name }: { readonly name: string }) => {
    declared.add(name)
    return {
      add: (amount: number, ...labels: readonly string[]) => record(name, amount, labels),
      set: (value: number, ...labels: readonly string[]) => record(name, value, labels),
      observe: (value: number, ...labels: readonly string[]) => record(name, value, labels),
    }
  }
  return {
    telemetry: { counter: metric, gauge: metric, histogram: metric, span: () => ({ end() {} }) },
    recorded,
    declared,
  }
}

/** The metrics of TiKV's raft-engine, without those of its swap files. */
const names = [
  'allocate_log_duration_seconds',
  'background_rewrite_bytes',
  'log_entry_count',
  'log_file_count',
  'memory_usage',
  'purge_duration_seconds',
  'read_entry_count',
  'read_entry_duration_seconds',
  'read_message_duration_seconds',
  'recycled_file_count',
  'rewrite_append_duration_seconds',
  'rewrite_rewrite_duration_seconds',
  'rotate_log_duration_seconds',
  'sync_log_duration_seconds',
  'write_apply_duration_seconds',
  'write_compression_ratio',
  'write_duration_seconds',
  'write_leader_duration_seconds',
  'write_preprocess_duration_seconds',
  'write_size',
].map((name) => `raft_engine_${name}`)

/** Bytes that LZ4 compresses to about a half. */
function halfRandom(random: Random): Uint8Array {
  return new Uint8Array(600).map((_, at) => (at < 300 ? randomBelow(random, 256) : 0))
}

describe('engine instrumentation', () => {
  it('reports every TiKV metric when a log is written, read and purged', async () => {
    const { telemetry, recorded, declared } = recording()
    const disk = createMemoryDisk({ random: seededRandom(1) })
    const engine = await openRaftEngine(
      { fileSystem: disk, clock, telemetry },
      {
        directory: '/log',
        targetFileSize: KiB(8),
        purgeThreshold: KiB(24),
        purgeRewriteThreshold: KiB(8),
        purgeRewriteGarbageRatio: 0.1,
        batchCompressionThreshold: 256,
      },
    )
    const key = Uint8Array.of(82)
    const random = seededRandom(7)
    // Two busy regions that compact, and short-lived ones whose single entry is rewritten and later cleaned.
    const writeCount = 600
    for (let index = 1; index <= writeCount; index++) {
      await engine.write(
        [
          {
            type: 'append',
            regionId: 1 + (index % 2),
            firstIndex: Math.ceil(index / 2),
            entries: [halfRandom(random)],
          },
          { type: 'append', regionId: 10 + index, firstIndex: 1, entries: [Uint8Array.of(index)] },
          { type: 'put', regionId: 1, key, value: key },
          { type: 'compact', regionId: 1 + (index % 2), index: Math.max(0, Math.ceil(index / 2) - 3) },
          { type: 'clean', regionId: index - 40 },
        ].filter(({ regionId }) => regionId > 0) as Parameters<typeof engine.write>[0],
        { sync: index % 3 === 0 },
      )
      if (index % 10 === 0) await engine.purge()
    }
    await engine.entries(1, engine.firstIndex(1)!, engine.lastIndex(1)! + 1)
    engine.get(1, key)
    await engine.close()

    expect([...declared].sort()).toEqual(names)
    const silent = names.filter((name) => ![...recorded.keys()].some((recorded) => recorded.split(' ')[0] === name))
    expect(silent).toEqual([])
    expect(Math.max(...recorded.get('raft_engine_log_file_count append')!)).toBeGreaterThan(1)
    expect(recorded.get('raft_engine_write_size')).toHaveLength(writeCount)
    expect(recorded.get('raft_engine_write_compression_ratio')!.every((ratio) => ratio > 0 && ratio < 1)).toBe(true)
  })

  it('notifies listeners in order: file opened, appended, applied', async () => {
    const events: string[] = []
    const listener: RaftEngineListener = {
      onFileOpened: (queue, seq) => events.push(`open ${queue} ${seq}`),
      onAppended: (queue, seq, bytes) => events.push(`write ${queue} ${seq}, ${bytes > 0 ? 'some' : 'no'} bytes`),
      onApplied: (queue, seq) => events.push(`apply ${queue} ${seq}, last index ${engine.lastIndex(1)}`),
    }
    const disk = createMemoryDisk({ random: seededRandom(1) })
    const engine = await openRaftEngine({ fileSystem: disk, clock, listeners: [listener] }, { directory: '/log' })
    await engine.write([{ type: 'append', regionId: 1, firstIndex: 1, entries: [Uint8Array.of(1)] }], { sync: true })
    await engine.close()
    expect(events).toEqual([
      'open rewrite 1',
      'open append 1',
      'write append 1, some bytes',
      'apply append 1, last index 1',
    ])
  })
})
