// For StrataKV's other packages. This is not a public API.
export { fileBytesLimits } from './backup/take-backup.ts'
