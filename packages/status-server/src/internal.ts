// For StrataKV's other packages. This is not a public API.
export type { ProfilesReport } from './profiling/profiles-http.ts'
