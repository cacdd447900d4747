import { equalBytes, type File, type FileSystem, InvalidArgumentError, MiB, NoSpaceError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** Not a multiple of any block size, and larger than the buffers that an implementation is likely to copy through. */
const sampleBytes = MiB(1) + 4099

/**
 * Writes a temporary file in the existing `directory` and reads it back, at unaligned offsets and through views into
 * larger buffers. Call it before you open a log on a custom file system: recovery mistakes wrong bytes at the end of a
 * log for a torn write, and truncates the log. It does not test durability, and tests nothing if the disk is full. The
 * caller must hold the directory's lock.
 *
 * @throws InvalidArgumentError if the file system returns wrong data, and its own errors
 */
export async function verifyFileSystem(fs: FileSystem, directory: string): Promise<void> {
  checkArgument('fs', fs, is.fileSystem)
  checkArgument('directory', directory, is.nonEmptyString)
  const path = `${directory}/read-back-test.tmp`
  const sample = new Uint8Array(sampleBytes)
  for (let at = 0; at < sampleBytes; at++) sample[at] = Math.imul(at + 1, 0x9e3779b1) >>> 24
  const withFile = async (mode: 'create' | 'read', use: (file: File) => Promise<void>) => {
    const file = await fs.open(path, mode)
    await use(file).finally(() => file.close())
  }
  try {
    await withFile('create', async (file) => {
      await file.truncate(0)
      await file.writeAt([sample.subarray(0, 5), sample.subarray(5, 70_001)], 0)
      await file.append([sample.subarray(70_001)])
    })
    await withFile('read', (file) => compare(file, sample))
  } catch (error) {
    // A node must start on a full disk, because that is the only way to delete data.
    if (!(error instanceof NoSpaceError)) throw error
  } finally {
    if ((await fs.stat(path)) !== undefined) await fs.remove(path)
  }
}

async function compare(file: File, sample: Uint8Array): Promise<void> {
  const fail = (detail: string) => new InvalidArgumentError('fs', `fails a read-back test in ${file.path}: ${detail}`)
  const sizeBytes = await file.sizeBytes()
  if (sizeBytes !== sample.length) throw fail(`sizeBytes returned ${sizeBytes} instead of ${sample.length}`)
  const ranges = [
    [0, 16],
    [4093, 9],
    [1, sample.length - 1],
    [sample.length - 7, 100],
  ] as const
  for (const [offset, length] of ranges) {
    const target = new Uint8Array(length + 3).subarray(3)
    const expected = sample.subarray(offset, offset + length)
    const readBytes = await file.readAt(target, offset)
    if (readBytes !== expected.length || !equalBytes(target.subarray(0, readBytes), expected))
      throw fail(`readAt of ${length} bytes at offset ${offset} did not return what was written`)
  }
}
