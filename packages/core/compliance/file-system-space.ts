import { type DefineDiskTest, pattern, readAll, rejectionOf, withFile, writeFile } from './file-system-fixture.ts'
import type { TestApi } from './test-api.ts'

/** Tests for disk space and locks. */
export function fileSpaceAndLockTests({ expect }: TestApi, diskTest: DefineDiskTest, exclusiveDisk: boolean): void {
  diskTest('allocates without changing existing data', async ({ fs, pathOf }) => {
    await withFile(fs, pathOf('a'), async (file) => {
      await file.writeAt([pattern(3_000)], 0)
      await file.allocate(1_000, 1_000)
      expect(await readAll(file)).toEqual(pattern(3_000))
      await file.allocate(2_000, 8_000)
      const expected = new Uint8Array(10_000)
      expected.set(pattern(3_000))
      expect(await readAll(file)).toEqual(expected)
      await file.allocate(0, 5_000)
      expect(await file.sizeBytes()).toBe(10_000)
      await file.writeAt([pattern(100, 3)], 9_000)
      expected.set(pattern(100, 3), 9_000)
      expect(await readAll(file)).toEqual(expected)
      expect(await file.append([pattern(1)])).toBe(10_000)
    })
  })

  diskTest('never truncates a write that is concurrent with an allocate', async ({ fs, pathOf }) => {
    for (let round = 0; round < 20; round++) {
      await withFile(fs, pathOf(`a-${round}`), async (file) => {
        await Promise.all([
          file.allocate(0, 1_000),
          file.writeAt([pattern(500)], 4_000),
          file.allocate(1_000, 1_000),
          file.writeAt([pattern(500, 1)], 8_000),
        ])
        expect(await file.sizeBytes()).toBe(8_500)
        expect((await readAll(file)).subarray(8_000)).toEqual(pattern(500, 1))
      })
    }
  })

  diskTest('reports disk capacity and available space', async ({ fs, root, pathOf }) => {
    const space = await fs.diskSpace(root)
    expect(Number.isSafeInteger(space.capacityBytes) && space.capacityBytes > 0).toBe(true)
    expect(Number.isSafeInteger(space.availableBytes) && space.availableBytes >= 0).toBe(true)
    expect(space.availableBytes <= space.capacityBytes).toBe(true)
    expect((await rejectionOf(fs.diskSpace(pathOf('missing')))).code).toBe('FS_NOT_FOUND')
  })

  if (exclusiveDisk) {
    diskTest(
      'accounts for the space that files use, and frees it when they are removed',
      async ({ fs, root, pathOf }) => {
        const available = async () => (await fs.diskSpace(root)).availableBytes
        const before = await available()
        const size = 256 * 1024
        await writeFile(fs, pathOf('a'), pattern(size))
        const usedBytes = before - (await available())
        expect(usedBytes >= size && usedBytes <= 2 * size).toBe(true)
        await withFile(fs, pathOf('a'), (file) => file.truncate(0))
        expect(before - (await available()) < size).toBe(true)

        await withFile(fs, pathOf('a'), async (file) => {
          await file.allocate(0, size)
          const reserved = before - (await available())
          expect(reserved >= size).toBe(fs.supports.allocate)
          await file.writeAt([pattern(size)], 0)
          if (fs.supports.allocate) expect(before - (await available())).toBe(reserved)
        })
        const openFile = await fs.open(pathOf('a'), 'read')
        await fs.remove(pathOf('a'))
        // The removed file is still open, so its space must not be freed yet.
        expect(before - (await available()) >= size).toBe(true)
        await openFile.close()
        expect(before - (await available()) < size).toBe(true)
      },
    )
  }

  diskTest('grants a lock to one holder at a time', async ({ fs, pathOf }) => {
    const lock = await fs.lock(pathOf('LOCK'))
    const { code, path } = await rejectionOf(fs.lock(pathOf('LOCK')))
    expect({ code, path }).toEqual({ code: 'FS_LOCKED', path: pathOf('LOCK') })
    const other = await fs.lock(pathOf('OTHER'))
    await other.release()
    await lock.release()
    const next = await fs.lock(pathOf('LOCK'))
    // `lock` has already been released. Releasing it again must not release the new holder's lock.
    await lock.release()
    expect((await rejectionOf(fs.lock(pathOf('LOCK')))).code).toBe('FS_LOCKED')
    await next.release()
  })

  diskTest('grants a lock to exactly one of many concurrent callers', async ({ fs, pathOf }) => {
    const outcomes = await Promise.allSettled(Array.from({ length: 8 }, () => fs.lock(pathOf('LOCK'))))
    expect(outcomes.filter((outcome) => outcome.status === 'fulfilled').length).toBe(1)
    for (const outcome of outcomes) {
      if (outcome.status === 'fulfilled') await outcome.value.release()
      else expect(outcome.reason.code).toBe('FS_LOCKED')
    }
    await (await fs.lock(pathOf('LOCK'))).release()
  })

  diskTest('locks without touching the bytes of other files', async ({ fs, pathOf }) => {
    await writeFile(fs, pathOf('data'), pattern(30))
    const lock = await fs.lock(pathOf('LOCK'))
    await withFile(fs, pathOf('data'), async (file) => {
      await file.append([pattern(1)])
      expect(await file.sizeBytes()).toBe(31)
    })
    await lock.release()
  })
}
