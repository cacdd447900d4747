import type { FileSystem } from '@stratakv/core'
import { parentDirectory } from '@stratakv/core/internal'

/**
 * Creates the directory and its missing parents, and syncs their directory entries so that they survive a power
 * failure.
 */
export async function createDurableDirectory(fs: FileSystem, directory: string): Promise<void> {
  const missing: string[] = []
  for (
    let path = directory;
    path !== parentDirectory(path) && (await fs.stat(path)) === undefined;
    path = parentDirectory(path)
  )
    missing.push(path)
  await fs.createDirectory(directory)
  for (const path of missing.reverse()) await fs.syncDirectory(parentDirectory(path))
}
