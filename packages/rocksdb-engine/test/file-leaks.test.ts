// @module-tag rocksdb
// @module-tag long
import { openInUniqueDirectory } from '@stratakv/rocksdb-engine/internal'
import { expect, it } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../test/node-fs-faults.ts'

it.runIf(canListOpenFiles)(
  'leaks no file or lock at any fault of creating, writing, closing and reopening',
  async () => {
    const key = Uint8Array.of(1)
    const callCount = await expectNoLeakAtAnyNodeFsFault(async (directory) => {
      for (let count = 0; count < 2; count++) {
        const engine = await openInUniqueDirectory({ path: `${directory}/kv` })
        try {
          await engine.write([{ type: 'put', cf: 'default', key, value: key }], { sync: true })
        } finally {
          await engine.close()
        }
      }
    })
    expect(callCount).toBeGreaterThan(20)
  },
)
