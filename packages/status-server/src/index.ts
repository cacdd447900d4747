/**
 * Modules that add TiKV's HTTP status server and continuous profiling to a StrataKV node.
 *
 * @packageDocumentation
 */
export { type Profiler, type ProfilerOptions, profiler } from './profiling/profiler-module.ts'
export { statusServer } from './status-server.ts'
