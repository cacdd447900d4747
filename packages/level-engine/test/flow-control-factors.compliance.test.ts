import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { emptyBytes, type KeyChange, KiB, MiB, sleep, systemClock } from '@stratakv/core'
import { flowControlFactorsCompliance } from '@stratakv/core/compliance'
import { openLevelEngine } from '@stratakv/level-engine'
import { describe, expect, it } from 'vitest'

const put = (): KeyChange => ({ type: 'put', cf: 'write', key: randomBytes(16), value: randomBytes(KiB(64)) })

describe('level engine', () => {
  flowControlFactorsCompliance(
    { describe, it, expect },
    {
      async create() {
        const path = await mkdtemp(join(tmpdir(), 'level-flow-control-factors-'))
        const engine = await openLevelEngine({ path, memtableBytes: MiB(1) })
        const deleteRange = () => engine.deleteRange('write', emptyBytes, emptyBytes, { sync: true })
        return {
          signals: engine.flowControlFactors!,
          deleteRange,
          async deleteRangeWithFault() {
            // Without its directory the engine can delete, but not make that durable.
            await rm(path, { recursive: true })
            await deleteRange()
          },
          load: {
            write: () => engine.write(Array.from({ length: 16 }, put), { sync: false }),
            idle: () => sleep(systemClock(), 10),
          },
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
