import { compareBytes, concatBytes } from '../src/byte-order.ts'
import type { FileSystem } from '../src/file-system.ts'
import { type DefineDiskTest, pattern, readFile, rejectionOf, type TestDisk, withFile } from './file-system-fixture.ts'
import type { TestApi } from './test-api.ts'

/**
 * Number of simulated power failures per check. If only one were simulated, unsynced data would often survive by chance
 * and hide a missing sync.
 */
const powerFailuresPerCheck = 24

/** Tests for what must survive a power failure. Data that may or may not survive is not tested. */
export function filePowerFailureTests({ expect }: TestApi, diskTest: DefineDiskTest): void {
  /** Asserts that the bytes are equal. The test runner's matcher is slow, so it is called only to report a mismatch. */
  function expectSameBytes(actual: Uint8Array, expected: Uint8Array): void {
    if (compareBytes(actual, expected) !== 0) expect(actual).toEqual(expected)
  }

  diskTest('keeps a synced write across a power failure', async (disk) => {
    const { fs, root, pathOf } = disk
    for (const sync of ['data', 'all'] as const) {
      await withFile(fs, pathOf(sync), async (file) => {
        await fs.syncDirectory(root)
        await file.writeAt([pattern(3_000), pattern(700, 1)], 100, sync)
        const synced = concatBytes(new Uint8Array(100), pattern(3_000), pattern(700, 1))
        await checkAfterPowerFailures(disk, async (recoveredFs) => {
          expectSameBytes(await readFile(recoveredFs, pathOf(sync)), synced)
        })
        // Overwrite part of the file with another synced write. The old bytes must not reappear after a power failure.
        await file.writeAt([pattern(1_000, 5)], 600, sync)
        synced.set(pattern(1_000, 5), 600)
        await checkAfterPowerFailures(disk, async (recoveredFs) => {
          expectSameBytes(await readFile(recoveredFs, pathOf(sync)), synced)
        })
      })
    }
  })

  diskTest('makes all previously completed writes durable when a synced write completes', async (disk) => {
    const { fs, root, pathOf } = disk
    await withFile(fs, pathOf('a'), async (file) => {
      await fs.syncDirectory(root)
      await file.writeAt([pattern(2_000)], 0)
      const other = await fs.open(pathOf('a'), 'write')
      await other.writeAt([pattern(2_000, 1)], 2_000)
      await file.writeAt([], 0, 'data')
      await checkAfterPowerFailures(disk, async (recoveredFs) => {
        expectSameBytes(await readFile(recoveredFs, pathOf('a')), concatBytes(pattern(2_000), pattern(2_000, 1)))
      })
      await other.writeAt([pattern(100, 2)], 50)
      await file.writeAt([pattern(10, 3)], 4_000, 'all')
      await other.close()
      const expected = concatBytes(pattern(2_000), pattern(2_000, 1), pattern(10, 3))
      expected.set(pattern(100, 2), 50)
      await checkAfterPowerFailures(disk, async (recoveredFs) => {
        expectSameBytes(await readFile(recoveredFs, pathOf('a')), expected)
      })
    })
  })

  diskTest('keeps synced data across a power failure, and a truncation after sync `all`', async (disk) => {
    const { fs, root, pathOf } = disk
    await withFile(fs, pathOf('a'), async (file) => {
      await fs.syncDirectory(root)
      await file.writeAt([pattern(5_000)], 0)
      await file.sync('data')
      await checkAfterPowerFailures(disk, async (recoveredFs) => {
        expectSameBytes(await readFile(recoveredFs, pathOf('a')), pattern(5_000))
      })
      await file.truncate(1_234)
      await file.sync('all')
      await checkAfterPowerFailures(disk, async (recoveredFs) => {
        expectSameBytes(await readFile(recoveredFs, pathOf('a')), pattern(5_000).subarray(0, 1_234))
      })
    })
  })

  diskTest('persists directory entries once the directory is synced, and renames atomically', async (disk) => {
    const { fs, root, pathOf } = disk
    await withFile(fs, pathOf('old'), (file) => file.writeAt([pattern(100)], 0, 'all'))
    await withFile(fs, pathOf('new'), (file) => file.writeAt([pattern(200, 1)], 0, 'all'))
    await fs.syncDirectory(root)
    await fs.rename(pathOf('new'), pathOf('old'))
    await checkAfterPowerFailures(disk, async (recoveredFs) => {
      const found = await readFile(recoveredFs, pathOf('old'))
      expectSameBytes(found, found.length === 100 ? pattern(100) : pattern(200, 1))
    })
    await fs.syncDirectory(root)
    await checkAfterPowerFailures(disk, async (recoveredFs) => {
      expectSameBytes(await readFile(recoveredFs, pathOf('old')), pattern(200, 1))
      expect((await rejectionOf(recoveredFs.open(pathOf('new'), 'read'))).code).toBe('FS_NOT_FOUND')
    })
  })
}

async function checkAfterPowerFailures(
  { simulatePowerFailure }: TestDisk,
  check: (recoveredFs: FileSystem) => Promise<void>,
): Promise<void> {
  if (simulatePowerFailure === undefined)
    throw new Error('supportsPowerFailure is set, but the fixture has no simulatePowerFailure')
  for (let attempt = 0; attempt < powerFailuresPerCheck; attempt++) await check(await simulatePowerFailure())
}
