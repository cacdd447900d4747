/**
 * @packageDocumentation Conformance tests that run real TiKV clients against StrataKV. The exports are shared with the
 * benchmarks: helpers to run nodes and other child processes, programs built from pinned modules, and test data that is
 * generated identically in TypeScript and Rust.
 */
export { regionKey } from './api-mode.ts'
export { preloadArgs } from './chaos/chaos-node.ts'
export { ChildProgram, type ExitStatus, ProgramFailedError, type ProgramOptions, runProgram } from './child-program.ts'
export { freePorts } from './free-ports.ts'
export { buildGo, findGo } from './go-toolchain.ts'
export { poll, withTimeout } from './poll.ts'
export { commandPath } from './process-startup.ts'
export { type Data, dataBytes, encodeEntry, maxEntryHeaderBytes, splitmix32, writeEntry } from './raft-engine/data.ts'
export { raftEngineToolchain } from './raft-engine-toolchain.ts'
export { ClusterProcess, type PdRegion, StrataCluster, type StrataClusterOptions } from './strata-cluster.ts'
export { StrataNode, type StrataNodeOptions } from './strata-node.ts'
export type { SqlSession } from './tidb/sql-session.ts'
export { findTidbServer, TidbServer, type TidbServerOptions, withoutCoprocessorCache } from './tidb/tidb-server.ts'
export { goTpcModule } from './tidb/tpcc.ts'
