import { copyFile, link, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { columnFamilies, emptyBytes, type KvEngine } from '@stratakv/core'

/** Copies a closed database to the new directory `to`. SST and blob files never change, so they are hard-linked if possible. */
export async function copyRocksdb(from: string, to: string): Promise<void> {
  await mkdir(to)
  for (const entry of await readdir(from, { withFileTypes: true })) {
    if (entry.isDirectory()) continue
    const [source, target] = [join(from, entry.name), join(to, entry.name)]
    if (/\.(sst|blob)$/.test(entry.name)) await link(source, target).catch(() => copyFile(source, target))
    else await copyFile(source, target)
  }
}

/**
 * Reads all entries. That checks the files, because RocksDB verifies the checksum of every block that it reads.
 * @throws EngineCorruptionError
 */
export async function readAllEntries(
  engine: KvEngine,
  onProgress?: (doneBytes: number, totalBytes: number) => void,
): Promise<void> {
  const sizes = await Promise.all(columnFamilies.map((cf) => engine.approximateSizeBytes(cf, emptyBytes, emptyBytes)))
  const totalBytes = sizes.reduce((sum, size) => sum + size)
  let doneBytes = 0
  for (const [index, cf] of columnFamilies.entries()) {
    const iterator = engine.iterate(cf)
    for (let found = await iterator.seekToFirst(); found; ) found = await iterator.next()
    doneBytes += sizes[index]!
    onProgress?.(doneBytes, totalBytes)
  }
}
