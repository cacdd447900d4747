/**
 * @packageDocumentation Real clients against StrataKV. The exports are shared with the benchmarks: a node run as users
 * run it, child process helpers, programs built from pinned modules, and test data generated identically in two
 * languages.
 */
export { regionKey, splitRegions } from './api-space.ts'
export { ChildProgram, type ExitStatus, ProgramFailedError, type ProgramOptions, runProgram } from './child-program.ts'
export { freePorts } from './free-ports.ts'
export { buildGo, findGo } from './go-toolchain.ts'
export { type Data, dataBytes, encodeEntry, maxEntryHeaderBytes, splitmix32, writeEntry } from './raft-engine/data.ts'
export { raftEngineToolchain } from './raft-engine-toolchain.ts'
export { StrataCluster, type StrataClusterOptions } from './strata-cluster.ts'
export { StrataNode, type StrataNodeOptions } from './strata-node.ts'
