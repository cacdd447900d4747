// @module-tag rocksdb
// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KiB } from '@stratakv/core'
import { type KvEngineComplianceOptions, kvEngineCompliance } from '@stratakv/core/compliance'
import { openRocksdbEngine, type RocksdbEngineOptions } from '@stratakv/rocksdb-engine'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { ReadPool } from '../src/read-pool.ts'
import { flipBit } from './flip-bit.ts'

function on(options: Omit<RocksdbEngineOptions, 'path'>): KvEngineComplianceOptions {
  return {
    async create() {
      const path = await mkdtemp(join(tmpdir(), 'rocksdb-engine-'))
      let engine = await openRocksdbEngine({ path, ...options })
      return {
        engine,
        async reopen() {
          engine = await openRocksdbEngine({ path, ...options })
          return engine
        },
        flipBit: (choice) => flipBit(path, choice),
        async dispose() {
          await engine.close()
          await rm(path, { recursive: true })
        },
      }
    },
  }
}

describe('rocksdb engine', () => {
  kvEngineCompliance({ describe, it, expect }, on({}))
})

// With RocksDB's smallest memtable, most tests cause WAL switches and flushes.
describe('rocksdb engine, with small memtables and every read through the read pool', () => {
  beforeAll(() => void vi.spyOn(ReadPool.prototype, 'isNeeded').mockReturnValue(true))
  afterAll(() => void vi.restoreAllMocks())
  kvEngineCompliance({ describe, it, expect }, on({ memtableBytes: KiB(64), maxMemtableCount: 2, readPoolSize: 2 }))
})
