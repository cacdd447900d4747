// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KiB, noTelemetry, systemClock } from '@stratakv/core'
import { kvEngineCompliance } from '@stratakv/core/compliance'
import { openRecordCache } from '@stratakv/mvcc'
import { openWriteBackEngine } from '@stratakv/raftstore'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { describe, expect, it } from 'vitest'

async function open(path: string) {
  return openRecordCache(
    {
      engine: openWriteBackEngine(
        { engine: await openRocksdbEngine({ path }), clock: systemClock() },
        { maxDelayMs: 1000 },
      ),
      telemetry: noTelemetry(),
    },
    { maxBytes: KiB(256) },
  )
}

// An on-disk node combines these three. Each alone is tested in its own package.
describe('record cache over the write-back buffer over RocksDB', () => {
  kvEngineCompliance(
    { describe, it, expect },
    {
      async create() {
        const path = await mkdtemp(join(tmpdir(), 'record-cache-'))
        let engine = await open(path)
        return {
          engine,
          async reopen() {
            engine = await open(path)
            return engine
          },
          async dispose() {
            await engine.close()
            await rm(path, { recursive: true })
          },
        }
      },
    },
  )
})
