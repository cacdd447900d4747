import { KiB, noTelemetry, seededRandom } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { InterceptedFileSystem } from '@stratakv/testkit/internal'
import { expect, it } from 'vitest'
import { encodeFileHeader } from '../src/format/file-header.ts'
import { logFileName } from '../src/format/file-name.ts'
import type { LogFile } from '../src/log-file.ts'
import { RaftEngineMetrics } from '../src/metrics.ts'
import { sanitizeOptions } from '../src/options.ts'
import { RecycledFiles } from '../src/recycled-files.ts'

const directory = '/log'
const header = encodeFileHeader(2)

it('removes no file while an older one is being renamed', async () => {
  const disk = createMemoryDisk({ random: seededRandom(1) })
  let rename = (): void => {}
  const renamed = new Promise<void>((resolve) => {
    rename = resolve
  })
  const fileSystem = new InterceptedFileSystem(disk, async (call, run) => {
    if (call.operation === 'rename') await renamed
    return run()
  })
  // Three files in total: one active and two spare.
  const options = sanitizeOptions({ directory, targetFileSize: KiB(1), purgeThreshold: KiB(2) })
  const recycled = new RecycledFiles(fileSystem, options, new RaftEngineMetrics(noTelemetry()))
  const purged = async (seq: number): Promise<LogFile> => {
    const path = `${directory}/${logFileName('append', seq)}`
    const file = await disk.open(path, 'create-new')
    await file.writeAt([header], 0, 'all')
    await file.close()
    await disk.syncDirectory(directory)
    return { directory, path, endOffset: header.length, header: { version: 2, alignmentBytes: 0 } } as LogFile
  }
  await disk.createDirectory(directory)
  await recycled.recycle(await purged(1), KiB(1))

  // File 1 is being renamed to become file 9. Meanwhile three more are purged, one more than the pool holds.
  const taken = recycled.withRenameLock(async () => {
    const file = await recycled.take(9, header)
    await fileSystem.syncDirectory(directory)
    return file
  })
  const retired = (async () => {
    for (const seq of [2, 3, 4]) await recycled.recycle(await purged(seq), KiB(1))
  })()
  for (let tick = 0; tick < 50; tick++) await undefined
  const names = async () => (await disk.list(directory)).map(({ name }) => Number.parseInt(name, 10))
  const before = await names()
  expect(before).toContain(1)
  expect(before).toContain(2)

  // Only now is the surplus file 2 removed. Removing it earlier would have left a gap after file 1.
  rename()
  expect((await taken)?.path).toBe(`${directory}/${logFileName('append', 9)}`)
  await retired
  expect(await names()).toEqual([3, 4, 9])
})
