import { mkdirSync } from 'node:fs'
import type { Clock, FileSystem, RaftLogEngine } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { findNativeFileSystem, type NativeBackend, openNativeFileSystem } from '@stratakv/file-io-native'
import { openRaftEngine } from '@stratakv/raft-engine'
import { openKvRaftLog } from '@stratakv/raft-engine/kv-engine'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'

/**
 * The engines that run in a Node process: our Raft Engine, and the KV engines that could store the Raft log instead.
 */
export type VariantName = 'raft-engine' | 'rocksdb'

export interface EngineOptions {
  readonly directory: string
  readonly targetFileSize: number
  readonly purgeThreshold: number
  /** 0 disables compression. Default: the engine's default. */
  readonly compressionThreshold?: number
}

/**
 * Opens the file system for our Raft Engine, with the backend named by `STRATA_BENCH_IO` (`node`, `native`,
 * `native-direct` or `native-uring`). If the variable is unset, uses the native file system if it has been built, as a
 * node does.
 */
export function openFileSystem(): {
  readonly fileSystem: FileSystem
  readonly backend: string
  close(): Promise<void>
} {
  const requested = process.env.STRATA_BENCH_IO
  const native =
    requested === undefined
      ? findNativeFileSystem()
      : requested === 'node'
        ? undefined
        : openNativeFileSystem({ backend: requested as NativeBackend })
  if (native === undefined) return { fileSystem: createNodeFileSystem(), backend: 'node', close: async () => {} }
  return { fileSystem: native, backend: native.backend, close: () => native.close() }
}

/** Opens an engine in `directory` with default options, except that Raft Engine uses the sizes in `options`. */
export async function openEngine(name: VariantName, clock: Clock, options: EngineOptions): Promise<RaftLogEngine> {
  const { directory, targetFileSize, purgeThreshold, compressionThreshold } = options
  mkdirSync(directory, { recursive: true })
  switch (name) {
    case 'raft-engine':
      return openRaftEngine(
        { fileSystem: openFileSystem().fileSystem, clock },
        {
          zeroCopy: true,
          directory,
          targetFileSize,
          purgeThreshold,
          ...(compressionThreshold === undefined ? {} : { batchCompressionThreshold: compressionThreshold }),
        },
      )
    case 'rocksdb':
      return openKvRaftLog({ engine: await openRocksdbEngine({ path: directory }) })
  }
}
