import { createRotatingOutput } from '@stratakv/telemetry'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../test/node-fs-faults.ts'

it.runIf(canListOpenFiles)('a rotating log leaks no file at any fault', async () => {
  const callCount = await expectNoLeakAtAnyNodeFsFault(async (directory) => {
    const options = { path: `${directory}/node.log`, maxSizeBytes: 8, maxBackupCount: 1, maxDays: 0 }
    const output = createRotatingOutput({ clock: simulatedClock() }, options)
    for (let count = 0; count < 3; count++) output.write('a line\n')
    await output.close()
  })
  expect(callCount).toBeGreaterThan(10)
})
