// @module-tag rocksdb
// @module-tag slow
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { emptyBytes, type KeyChange, KiB, MiB, sleep, systemClock } from '@stratakv/core'
import { flowControlFactorsCompliance } from '@stratakv/core/compliance'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { describe, expect, it } from 'vitest'

const put = (): KeyChange => ({ type: 'put', cf: 'write', key: randomBytes(16), value: randomBytes(KiB(64)) })

describe('rocksdb engine', () => {
  flowControlFactorsCompliance(
    { describe, it, expect },
    {
      async create() {
        const path = await mkdtemp(join(tmpdir(), 'rocksdb-flow-control-factors-'))
        const engine = await openRocksdbEngine({ path, memtableBytes: MiB(1) })
        const deleteRange = () => engine.deleteRange('write', emptyBytes, emptyBytes, { sync: true })
        const write = () => engine.write(Array.from({ length: 16 }, put), { sync: false })
        return {
          signals: engine.flowControlFactors!,
          deleteRange,
          async deleteRangeWithFault() {
            // Without its directory RocksDB cannot start a new WAL. After the first failed write, the engine rejects
            // all others.
            await rm(path, { recursive: true })
            while (
              await write().then(
                () => true,
                () => false,
              )
            );
            await deleteRange()
          },
          load: { write, idle: () => sleep(systemClock(), 10) },
          close: () => engine.close(),
          async dispose() {
            await engine.close()
            await rm(path, { recursive: true, force: true })
          },
        }
      },
    },
  )
})
