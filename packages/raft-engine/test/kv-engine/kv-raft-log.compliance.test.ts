// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KvEngine } from '@stratakv/core'
import { type RaftLogEngineComplianceOptions, raftLogEngineCompliance } from '@stratakv/core/compliance'
import { createMemoryEngine } from '@stratakv/memory'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { describe, expect, it } from 'vitest'

function onDisk(open: (path: string) => Promise<KvEngine>): RaftLogEngineComplianceOptions {
  return {
    async create() {
      const path = await mkdtemp(join(tmpdir(), 'kv-raft-log-'))
      let engine = await openKvRaftLog({ engine: await open(path) })
      return {
        engine,
        async reopen() {
          engine = await openKvRaftLog({ engine: await open(path) })
          return engine
        },
        async dispose() {
          await engine.close()
          await rm(path, { recursive: true })
        },
      }
    },
  }
}

describe('Raft log on the memory engine', () => {
  raftLogEngineCompliance(
    { describe, it, expect },
    {
      async create() {
        const engine = await openKvRaftLog({ engine: createMemoryEngine() })
        return { engine, dispose: () => engine.close() }
      },
    },
  )
})

describe('Raft log on RocksDB', () => {
  raftLogEngineCompliance(
    { describe, it, expect },
    onDisk((path) => openRocksdbEngine({ path })),
  )
})
