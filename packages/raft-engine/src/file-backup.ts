import { type FileSystem, MiB } from '@stratakv/core'
import { assert, releaseAll } from '@stratakv/core/internal'

/**
 * Replaces `target` with the bytes `[start, end)` of `path`, and syncs it. Its name is not durable until the directory is
 * synced. After an error, there is no file at `target`.
 */
export async function copyFileRange(
  fs: FileSystem,
  path: string,
  target: string,
  start: number,
  end: number,
): Promise<void> {
  const source = await fs.open(path, 'read')
  try {
    const output = await fs.open(target, 'create')
    try {
      await output.truncate(0)
      for (let at = start; at < end; at += MiB(1)) {
        const chunk = new Uint8Array(Math.min(MiB(1), end - at))
        await output.writeAt([chunk.subarray(0, await source.readAt(chunk, at))], at - start)
      }
      await output.sync('all')
      await output.close()
    } catch (error) {
      await releaseAll([output, () => fs.remove(target)])
      throw error
    }
  } finally {
    await source.close()
  }
}

/** Finds an unused name for a backup of `path`, so that earlier backups are kept. */
export async function unusedBackupPath(fs: FileSystem, path: string): Promise<string> {
  for (let number = 1; ; number++) {
    assert(number < 10_000, 'a file must have fewer than 10,000 backups')
    const name = number === 1 ? `${path}.bak` : `${path}.bak.${number}`
    if ((await fs.stat(name)) === undefined) return name
  }
}
