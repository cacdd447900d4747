// @module-tag long
import { openSqliteEngine } from '@stratakv/sqlite-engine'
import { expect, it } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../test/node-fs-faults.ts'

it.runIf(canListOpenFiles)(
  'leaks no file or lock at any fault of creating, writing, closing and reopening',
  async () => {
    const key = Uint8Array.of(1)
    const callCount = await expectNoLeakAtAnyNodeFsFault(async (directory) => {
      for (const readOnly of [false, false, true]) {
        const engine = await openSqliteEngine({ path: `${directory}/kv`, readOnly })
        try {
          if (!readOnly) await engine.write([{ type: 'put', cf: 'default', key, value: key }], { sync: true })
        } finally {
          await engine.close()
        }
      }
    })
    expect(callCount).toBeGreaterThan(20)
  },
)
