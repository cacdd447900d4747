import { systemRandom } from '@stratakv/core'
import { toFileError } from '@stratakv/file-io/internal'
import { type DatabaseFile, type PageFile, pageBytes, type WalFile } from './page-files.ts'
import { i32, i64, type SqliteInstance } from './sqlite-instance.ts'

/** See https://sqlite.org/rescode.html. */
export const resultCodes = {
  ok: 0,
  ioError: 10,
  corrupt: 11,
  notFound: 12,
  cannotOpen: 14,
  notADatabase: 26,
  row: 100,
  done: 101,
  shortRead: 522,
} as const
const { ok } = resultCodes

const openMainDatabase = 0x100
const openWal = 0x80000
/** SQLITE_IOCAP_POWERSAFE_OVERWRITE: a write does not damage the bytes around it. Without it, SQLite splits pages to pad the WAL. */
const powersafeOverwrite = 0x1000

export interface Files {
  readonly database: DatabaseFile
  readonly wal: WalFile
}

/**
 * Makes `files` the only files of an instance, through a VFS: https://sqlite.org/c3ref/vfs.html. SQLite never sees a
 * path, so it cannot damage a directory that has replaced its own. Locks and syncs are left to the caller.
 *
 * @param onError receives the error behind each SQLITE_IOERR
 */
export function registerVfs(sqlite: SqliteInstance, files: Files, onError: (error: Error) => void): void {
  const opened = new Map<number, PageFile>()
  const random = systemRandom()
  const method = (parameterCount: number, body: (...args: number[]) => number) =>
    sqlite.addFunction(new Array(parameterCount).fill(i32), body)
  const setInt = (pointer: number, value: number) => {
    sqlite.view.setInt32(pointer, value, true)
    return ok
  }
  /** An exception must not unwind SQLite's stack. `body` returns false for a short read. */
  const fileMethod = <Args extends unknown[]>(
    operation: string,
    parameters: number[],
    body: (file: PageFile, ...args: Args) => unknown,
  ) =>
    sqlite.addFunction([i32, ...parameters], (pointer: number, ...args: unknown[]) => {
      const file = opened.get(pointer)!
      try {
        return body(file, ...(args as Args)) === false ? resultCodes.shortRead : ok
      } catch (error) {
        onError(toFileError(error, file.path, operation))
        return resultCodes.ioError
      }
    })
  const transfer = (operation: 'read' | 'write') =>
    fileMethod(operation, [i32, i32, i64], (file, at: number, length: number, offset: bigint) =>
      file[operation](sqlite.bytes.subarray(at, at + length), Number(offset)),
    )
  // The members of both structs are in the order of sqlite3.h.
  const ioMethods = sqlite.allocateStruct(
    Object.values({
      iVersion: 1,
      xClose: method(1, () => ok),
      xRead: transfer('read'),
      xWrite: transfer('write'),
      xTruncate: fileMethod('truncate', [i64], (file, size: bigint) => file.truncate(Number(size))),
      xSync: fileMethod('write', [i32], (file) => file.flush()),
      xFileSize: fileMethod('stat', [i32], (file, out: number) =>
        sqlite.view.setBigInt64(out, BigInt(file.sizeBytes), true),
      ),
      xLock: method(2, () => ok),
      xUnlock: method(2, () => ok),
      xCheckReservedLock: method(2, (_file, out) => setInt(out, 0)),
      xFileControl: method(3, () => resultCodes.notFound),
      xSectorSize: method(1, () => pageBytes),
      xDeviceCharacteristics: method(1, () => powersafeOverwrite),
    }),
  )
  const vfs = sqlite.allocateStruct(
    Object.values({
      iVersion: 1,
      szOsFile: 8,
      mxPathname: 64,
      pNext: 0,
      zName: sqlite.allocateString('stratakv'),
      pAppData: 0,
      xOpen: method(5, (_vfs, _name, pointer, flags, outFlags) => {
        const file = flags & openMainDatabase ? files.database : flags & openWal ? files.wal : undefined
        setInt(pointer, file === undefined ? 0 : ioMethods)
        if (file === undefined) return resultCodes.cannotOpen
        opened.set(pointer, file)
        return outFlags === 0 ? ok : setInt(outFlags, flags)
      }),
      xDelete: method(3, () => resultCodes.ioError),
      xAccess: method(4, (_vfs, name, _flags, out) =>
        setInt(out, Number(sqlite.readString(name).endsWith('-wal') && files.wal.sizeBytes > 0)),
      ),
      xFullPathname: method(4, (_vfs, name, _length, out) => {
        sqlite.bytes.copyWithin(out, name, sqlite.bytes.indexOf(0, name) + 1)
        return ok
      }),
      xDlOpen: 0,
      xDlError: 0,
      xDlSym: 0,
      xDlClose: 0,
      xRandomness: method(3, (_vfs, length, out) => {
        for (let at = out; at < out + length; at++) sqlite.bytes[at] = random.uint32()
        return length
      }),
      xSleep: 0,
      xCurrentTime: 0,
      xGetLastError: 0,
    }),
  )
  sqlite.api.sqlite3_vfs_register(vfs, 1)
}
