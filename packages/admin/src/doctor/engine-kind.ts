import type { FileSystem } from '@stratakv/core'

/** Recognizes the engine of a `kv/` directory by its files, because the marker file may be missing or corrupt. */
export async function detectEngine(fs: FileSystem, enginePath: string): Promise<'rocksdb' | 'level'> {
  const entries = (await fs.stat(enginePath)) === undefined ? [] : await fs.list(enginePath)
  return entries.some(({ name }) => /^(STRATAKV-SYNCED|IDENTITY|OPTIONS-\d+)$/.test(name)) ? 'rocksdb' : 'level'
}
