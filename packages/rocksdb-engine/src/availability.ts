import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { loadBinding } from './binding.ts'
import { RocksdbUnavailableError } from './rocksdb-errors.ts'

/** Checks that RocksDB loads, and can use `path`, which need not exist. @throws RocksdbUnavailableError */
export function checkRocksdbAvailable(path: string): void {
  if (process.platform === 'win32') {
    // The binding passes UTF-8 to the ANSI functions of Windows, which then open another path or none.
    const real = realPath(resolve(path))
    if (/\P{ASCII}/u.test(real))
      throw new RocksdbUnavailableError(
        new Error(`on Windows, RocksDB's binary supports only ASCII paths, not ${real}`),
      )
  }
  loadBinding()
}

function realPath(path: string): string {
  if (existsSync(path)) return realpathSync(path)
  return dirname(path) === path ? path : join(realPath(dirname(path)), basename(path))
}
