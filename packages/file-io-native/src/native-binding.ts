import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { errorMessage, isError } from '@stratakv/core/internal'

/**
 * The Rust class in `native/src/binding.rs`. Its methods submit an operation and return immediately. `slot` is the
 * request id under which Rust later reports the completion.
 */
export interface NativeDisk {
  /** True if io_uring was set up. */
  readonly hasRing: boolean
  readonly ringSetupError: string | null
  /** True if this platform supports O_DIRECT. */
  readonly hasDirect: boolean
  /** Maximum number of calls in flight. The name must match `max_pending_calls` in binding.rs. */
  readonly maxPendingCalls: number
  /** Sets whether this object keeps the event loop alive, like `ref` and `unref` in Node. */
  keepAlive(alive: boolean): void
  open(slot: number, path: string, mode: number): void
  isDirect(file: number): boolean
  size(slot: number, file: number): void
  read(slot: number, file: number, target: Uint8Array, offset: number): void
  write(slot: number, file: number, chunks: readonly Uint8Array[], offset: number, sync: number): void
  append(slot: number, file: number, chunks: readonly Uint8Array[]): void
  allocate(slot: number, file: number, offset: number, lengthBytes: number): void
  truncate(slot: number, file: number, sizeBytes: number): void
  sync(slot: number, file: number, kind: number): void
  syncDirectory(slot: number, path: string): void
  close(slot: number, file: number): void
  drain(completions: Float64Array): number
  failure(slot: number): { readonly operation: string; readonly errno: string; readonly message: string }
  stop(): void
  injectPanic(slot?: number): void
}

export interface NativeDiskOptions {
  readonly threadCount: number
  readonly ringEntryCount?: number
  readonly direct: boolean
}

export interface NativeBinding {
  readonly INTERFACE_VERSION: number
  readonly NativeDisk: new (options: NativeDiskOptions, wake: () => void) => NativeDisk
}

/**
 * Version of the {@link NativeDisk} interface. Increment it here and in binding.rs on every change, so that an
 * incompatible binary is rejected.
 */
export const interfaceVersion = 2

/** The loaded binary, or the reason why it is unavailable. */
export type BindingLoadResult = { readonly binding: NativeBinding } | { readonly unavailableReason: string }

/**
 * Loads the binary. Prefers a local build (`npm run build:native`) in this package's directory, and falls back to the
 * platform-specific package, which npm installs as an optional dependency.
 */
export function loadBinding(packageDirectory = installedDirectory()): BindingLoadResult {
  const target = platformTarget()
  const localBuildPath = fileURLToPath(new URL(`stratakv-file-io.${target}.node`, packageDirectory))
  const platformPackage = `@stratakv/file-io-native-${target}`
  const require = createRequire(packageDirectory)
  const source = existsSync(localBuildPath) ? localBuildPath : platformPackage
  let binding: NativeBinding
  try {
    binding = require(source) as NativeBinding
  } catch (error) {
    const isMissing = isError(error) && 'code' in error && error.code === 'MODULE_NOT_FOUND'
    return {
      unavailableReason: isMissing
        ? `there is no binary for ${target}; in the repository, npm run build:native builds one`
        : `the binary for ${target} cannot be loaded: ${errorMessage(error)}`,
    }
  }
  return checkBindingVersion(binding, target)
}

/**
 * Returns the directory in which this package is installed. It can differ from this module's directory, because the
 * code may run from a bundle, which has no binaries next to it.
 */
function installedDirectory(): URL {
  // A bundle in CommonJS format has `__filename` instead of `import.meta`.
  const ownUrl = import.meta.url ?? pathToFileURL(__filename)
  try {
    const manifest = createRequire(ownUrl).resolve('@stratakv/file-io-native/package.json')
    return new URL('./', pathToFileURL(manifest))
  } catch {
    // This package is not installed, which can happen because it is an optional dependency.
    return new URL('./', ownUrl)
  }
}

/** Rejects a binary with a different interface version. Exported for tests. */
export function checkBindingVersion(binding: NativeBinding, target: string): BindingLoadResult {
  if (binding.INTERFACE_VERSION === interfaceVersion) return { binding }
  return {
    unavailableReason: `the binary for ${target} has a different interface version; in the repository, npm run build:native rebuilds it`,
  }
}

/** Name of this platform, as @napi-rs/cli writes it, e.g. `linux-x64-gnu`. */
export function platformTarget(): string {
  const { platform, arch } = process
  if (platform === 'linux') return `linux-${arch}-${isGlibc() ? 'gnu' : 'musl'}`
  if (platform === 'win32') return `win32-${arch}-msvc`
  return `${platform}-${arch}`
}

/** True if Node runs on glibc, in which case its diagnostic report includes the glibc version. */
function isGlibc(): boolean {
  // Node's types do not have this option yet.
  const report = process.report as NodeJS.ProcessReport & { excludeNetwork: boolean }
  const { excludeNetwork } = report
  // Without this option, generating the report does reverse DNS lookups for all open sockets, which can be slow.
  report.excludeNetwork = true
  try {
    const { header } = report.getReport() as { readonly header?: { readonly glibcVersionRuntime?: string } }
    return header?.glibcVersionRuntime !== undefined
  } finally {
    report.excludeNetwork = excludeNetwork
  }
}
