import type { FileSystem, Logger } from '@stratakv/core'
import { isError } from '@stratakv/core/internal'
import { ConfigError } from '../config/config-error.ts'
import type { IoBackend } from '../config/keys.ts'
import type { Implementation } from './implementations.ts'
import { lazyImports } from './lazy-imports.ts'

/** The local file system, accessed through the backend that `storage.io-backend` selects. */
export interface NodeFileSystem {
  readonly fs: FileSystem
  readonly implementation: Implementation
  /**
   * Logs the backend in use. Call it only after the node has started serving, so that the log of a failed startup
   * contains only the cause of the failure.
   */
  logBackend(): void
  /** Waits for in-flight calls. Later calls fail. */
  close(): Promise<void>
}

type NativeBackend = Exclude<IoBackend, 'auto' | 'node'>

/**
 * Loads the optional package `@stratakv/file-io-native`. Resolves to its file system, or to the reason that it is
 * unavailable.
 */
export type NativeBackendLoader = (
  backend: NativeBackend,
) => Promise<LoadedNativeBackend | { readonly unavailableReason: string }>

export interface LoadedNativeBackend {
  readonly fs: FileSystem & { close(): Promise<void> }
  /** The backend that is actually in use. */
  readonly backend: string
  /** Why a different backend than the requested one is in use, if so. */
  readonly fallbackReason: string | undefined
}

/**
 * Opens the file system. `auto` uses the native backend where it is available, otherwise `node:fs`.
 *
 * @throws SERVER_IO_BACKEND_UNAVAILABLE when the named backend is not available; never for `auto` and `node`
 */
export async function openNodeFileSystem(
  backend: IoBackend,
  deps: { readonly logger: Logger; readonly loadNativeBackend?: NativeBackendLoader },
): Promise<NodeFileSystem> {
  const { logger, loadNativeBackend = loadInstalledBackend } = deps
  if (backend === 'node') return openDefaultBackend(logger, undefined)
  const loadResult = await loadNativeBackend(backend === 'auto' ? 'native' : backend)
  if ('unavailableReason' in loadResult) {
    if (backend !== 'auto')
      throw new ConfigError(
        'SERVER_IO_BACKEND_UNAVAILABLE',
        `storage.io-backend is ${JSON.stringify(backend)}, which is not available: ${loadResult.unavailableReason}. ` +
          'Build the native addon from the repository with npm run build:native, or use "auto" or "node"',
      )
    return openDefaultBackend(logger, loadResult.unavailableReason)
  }
  const { fs, fallbackReason } = loadResult
  const logBackend = (): void => {
    if (fallbackReason === undefined) logger.info('file I/O backend', { backend: loadResult.backend })
    else logger.warn('file I/O backend', { backend: loadResult.backend, reason: fallbackReason })
  }
  return { fs, implementation: { name: loadResult.backend, fallbackReason }, logBackend, close: () => fs.close() }
}

async function openDefaultBackend(logger: Logger, fallbackReason: string | undefined): Promise<NodeFileSystem> {
  const { createNodeFileSystem } = await lazyImports.fileIo()
  return {
    fs: createNodeFileSystem(),
    logBackend: () =>
      logger.info('file I/O backend', { backend: 'node', reason: fallbackReason ?? 'configured explicitly' }),
    implementation: { name: 'node', fallbackReason },
    close: async () => {},
  }
}

/** Resolves to `undefined` if this optional dependency is not installed. */
async function importNativeBackend(): Promise<typeof import('@stratakv/file-io-native') | undefined> {
  try {
    return await import('@stratakv/file-io-native')
  } catch (error) {
    // In a CommonJS bundle, the code has no `ERR_` prefix.
    if (!(isError(error) && 'code' in error && /MODULE_NOT_FOUND$/.test(`${error.code}`))) throw error
    return undefined
  }
}

export async function preloadNativeBackend(): Promise<void> {
  await importNativeBackend()
}

const loadInstalledBackend: NativeBackendLoader = async (backend) => {
  const native = await importNativeBackend()
  if (native === undefined) return { unavailableReason: '@stratakv/file-io-native is not installed' }
  try {
    const fs = native.openNativeFileSystem({ backend })
    return { fs, backend: fs.backend, fallbackReason: fs.fallback }
  } catch (error) {
    if (error instanceof native.NativeUnavailableError) return { unavailableReason: error.reason }
    throw error
  }
}
