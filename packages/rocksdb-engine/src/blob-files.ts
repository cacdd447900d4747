import { closeSync, fstatSync, openSync, readdirSync, readSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { NativeColumnFamily } from './binding.ts'

interface Database {
  readonly path: string
  readonly handles: Readonly<Record<string, NativeColumnFamily>>
  property(cf: 'meta', name: string): number
}

/** See db/blob/blob_log_format.h in RocksDB. The footer begins with the magic number. */
const footerBytes = 32
const magicNumber = 0x248f37

/**
 * Removes the blob files that a failed or interrupted flush or compaction has left unfinished. RocksDB keeps them
 * forever, so a compaction that has run out of space would leave the disk full. Does nothing while a job is running.
 * No other process may have the database open.
 */
export function removeUnfinishedBlobFiles(database: Database): void {
  const names = readdirSync(database.path).filter((name) => /^\d+\.blob$/.test(name))
  if (names.length === 0) return
  // This follows the listing, so that no listed file is still being written.
  if (['flushes', 'compactions'].some((jobs) => database.property('meta', `num-running-${jobs}`) > 0)) return
  // A file that the MANIFEST lists has lost its footer to corruption, and most of its values may be intact.
  const versions = Object.values(database.handles).map((handle) => handle.getDBProperty('rocksdb.sstables'))
  const live = new Set([...versions.join().matchAll(/blob_file_number: (\d+)/g)].map(([, number]) => Number(number)))
  for (const name of names) {
    const path = join(database.path, name)
    try {
      if (!live.has(Number.parseInt(name, 10)) && !hasFooter(path)) unlinkSync(path)
    } catch (error) {
      // RocksDB removes obsolete files meanwhile.
      if (Object(error).code !== 'ENOENT') throw error
    }
  }
}

function hasFooter(path: string): boolean {
  const file = openSync(path, 'r')
  try {
    const { size } = fstatSync(file)
    const magic = Buffer.alloc(4)
    if (size > footerBytes) readSync(file, magic, 0, magic.length, size - footerBytes)
    return magic.readUInt32LE() === magicNumber
  } finally {
    closeSync(file)
  }
}
