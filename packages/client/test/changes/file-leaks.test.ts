import { expect, it } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../../test/node-fs-faults.ts'
import type { Change } from '../../src/changes/change.ts'
import { SpillFile } from '../../src/changes/spill-file.ts'

const key = Uint8Array.of(1)
const change: Change = { kind: 'txn', key, value: key, timestamp: 2n, startTimestamp: 1n, expiresAtUnixSeconds: 0 }

it.runIf(canListOpenFiles)('a spill file is closed at any fault, without an error', async () => {
  const callCount = await expectNoLeakAtAnyNodeFsFault(async () => {
    const file = new SpillFile(1000)
    try {
      if (file.write([[change], [change]])) file.takeBlock()
    } finally {
      expect(() => file.clear()).not.toThrow()
    }
  })
  expect(callCount).toBeGreaterThan(5)
})
