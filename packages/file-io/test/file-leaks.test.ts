import { createNodeFileSystem } from '@stratakv/file-io'
import { lockFileShared, verifyFileSystem, watchDisks } from '@stratakv/file-io/internal'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../test/node-fs-faults.ts'

it.runIf(canListOpenFiles)('leaks no file or lock at any fault', async () => {
  const callCount = await expectNoLeakAtAnyNodeFsFault(async (directory) => {
    const fs = createNodeFileSystem()
    await (await fs.lock(`${directory}/LOCK`)).release()
    await (await lockFileShared(`${directory}/LOCK`)).release()

    const file = await fs.open(`${directory}/file`, 'create')
    try {
      // The second write opens another handle, with O_DSYNC.
      for (const offset of [0, 1]) await file.writeAt([Uint8Array.of(1)], offset, 'data')
    } finally {
      await file.close()
    }
    await fs.syncDirectory(directory)
    await verifyFileSystem(fs, directory)

    const clock = simulatedClock()
    const watchdog = watchDisks({ fs, clock }, [directory], 6)
    await clock.advance(1)
    await watchdog.close()
    await expect(fs.open(directory, 'read')).rejects.toThrow()
  })
  expect(callCount).toBeGreaterThan(30)
})
