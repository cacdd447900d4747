import { type Checksum, type Compressor, type FileSystem, is } from '@stratakv/core'
import { createChecksum, createCompressor, createKernels, findNativeChecksum, type Kernels } from '@stratakv/wasm'

/** What a tool needs from its caller. */
export interface LogToolDeps {
  /** The disk with the log. */
  readonly fileSystem: FileSystem
}

/** Progress of a tool, in bytes of the files that it reads. `totalBytes` does not change during the work. */
export interface LogToolProgress {
  readonly phase: 'read' | 'write' | 'verify'
  readonly doneBytes: number
  readonly totalBytes: number
}

/** Options that all tools have. */
export interface LogToolOptions {
  /**
   * The directories of one log, with its spill directory if there is one, or single files. If an engine has the log open, a tool may see
   * a state that never existed.
   */
  readonly paths: readonly string[]
  readonly onProgress?: (progress: LogToolProgress) => void
  /** Stops the work after the present batch and throws the signal's reason. */
  readonly signal?: AbortSignal
}

/** Limit for the memory in which a batch is assembled again: as much as 32-bit pointers reach, which is enough for any batch of a log. */
const maxRewriteBytes = 2 ** 32 - 65536

/** What all tools use internally. */
export interface LogToolParts {
  readonly fs: FileSystem
  readonly checksum: Checksum
  readonly compressor: Compressor
  readonly createKernels: () => Kernels
}

export function partsOf({ fileSystem }: LogToolDeps): LogToolParts {
  return {
    fs: fileSystem,
    checksum: createChecksum({ kernels: createKernels(), native: findNativeChecksum() }),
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
