// @module-tag rocksdb
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WriteThrottle } from '@stratakv/flow-control'
import { rocksdbSignals } from '@stratakv/flow-control/rocksdb'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it, onTestFinished } from 'vitest'

async function openFamilies(options: { maxWriteBufferNumber?: number } = {}) {
  const { RocksDatabase } = await import('@harperfast/rocksdb-js')
  const path = await mkdtemp(join(tmpdir(), 'rocksdb-signals-'))
  const [main, users] = [RocksDatabase.open(path, options), RocksDatabase.open(path, { ...options, name: 'users' })]
  onTestFinished(async () => {
    users.close()
    main.close()
    await rm(path, { recursive: true })
  })
  return { main, users }
}

it('reports the backlog of each column family by name, and none after closing', async () => {
  const { main, users } = await openFamilies()
  const signals = rocksdbSignals([main, users])
  const clock = simulatedClock()
  const throttle = new WriteThrottle(signals, { clock })
  for (const value of ['a', 'b']) {
    await throttle.wait(4)
    await users.put('key', value)
    await users.flush()
    await clock.advance(1000)
  }
  expect(signals.backlogs()).toEqual([
    { columnFamilies: ['default'], immutableMemtables: 0, level0Files: 0, pendingCompactionBytes: 0 },
    { columnFamilies: ['users'], immutableMemtables: 0, level0Files: 2, pendingCompactionBytes: 0 },
  ])
  users.close()
  expect(signals.backlogs()).toEqual([])
  throttle.close()
})

it.each([undefined, 3, 6])('has the stall thresholds of the OPTIONS file with %s memtables', async (count) => {
  const { main } = await openFamilies(count === undefined ? {} : { maxWriteBufferNumber: count })
  const file = (await readdir(main.path))
    .filter((name) => name.startsWith('OPTIONS-'))
    .sort()
    .at(-1)!
  const text = await readFile(join(main.path, file), 'utf8')
  const option = (name: string) => Number(new RegExp(`^ *${name}=(\\d+)`, 'm').exec(text)![1])
  expect(rocksdbSignals(main).stallThresholds).toMatchObject({
    immutableMemtables: { stop: option('max_write_buffer_number') },
    level0Files: { slow: option('level0_slowdown_writes_trigger'), stop: option('level0_stop_writes_trigger') },
    pendingCompactionBytes: {
      slow: option('soft_pending_compaction_bytes_limit'),
      stop: option('hard_pending_compaction_bytes_limit'),
    },
  })
})

it('rejects an empty list of column families', () => {
  expect(() => rocksdbSignals([])).toThrow(/at least one column family/)
})
