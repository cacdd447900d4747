import type { Checksum, Compressor, FileSystem } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import { createChecksum, createCompressor, createKernels, type Kernels } from '@stratakv/wasm'

/** Dependencies of the log tools. */
export interface LogToolDeps {
  /** The file system that holds the log. */
  readonly fileSystem: FileSystem
}

/** Progress of a tool, in bytes of the files that it reads. `totalBytes` does not change while the tool runs. */
export interface LogToolProgress {
  readonly phase: 'read' | 'write' | 'verify'
  readonly doneBytes: number
  readonly totalBytes: number
}

/** Options common to all tools. */
export interface LogToolOptions {
  /**
   * The directories of one log (including its spill directory, if any), or individual files. If an engine has the log
   * open, a tool may see an inconsistent state.
   */
  readonly paths: readonly string[]
  readonly onProgress?: (progress: LogToolProgress) => void
  /** Aborts the tool after the current batch. The tool then throws the signal's reason. */
  readonly signal?: AbortSignal
}

/** Maximum memory for rebuilding a batch: nearly the whole 32-bit WASM address space, enough for any batch. */
const maxRewriteBytes = 2 ** 32 - 65536

/** Internal state shared by the tools. */
export interface LogToolContext {
  readonly fs: FileSystem
  readonly checksum: Checksum
  readonly compressor: Compressor
  readonly createKernels: () => Kernels
}

export function createToolContext({ fileSystem }: LogToolDeps): LogToolContext {
  return {
    fs: fileSystem,
    checksum: createChecksum(),
    compressor: createCompressor(),
    createKernels: () => createKernels({ maxMemoryBytes: maxRewriteBytes }),
  }
}

export const logToolDepsCheck = is.object<LogToolDeps>({ fileSystem: is.fileSystem })
export const logToolOptionsCheck = is.object<LogToolOptions>({
  paths: is.arrayOf(is.string),
  onProgress: is.optional(is.function),
  signal: is.optional(is.abortSignal),
})
