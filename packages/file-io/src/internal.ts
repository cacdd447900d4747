// For StrataKV's other packages. This is not a public API.

export { watchDisks } from './disk-watchdog.ts'
export { getErrno, toFileError } from './errno.ts'
export { openHandle } from './file-handle.ts'
export { lockFileShared } from './file-lock.ts'
export { loadTryLock } from './lock-addon.ts'
export { renameWithRetry } from './rename.ts'
export { verifyFileSystem } from './verify-file-system.ts'
