import { is } from '@stratakv/core/internal'

/**
 * Checksum functions provided by a native library. `seed` has the same meaning as in core's `Checksum`. Results are
 * unsigned.
 */
export interface NativeChecksum {
  crc32(data: Uint8Array, seed?: number): number
  crc32c(data: Uint8Array, seed?: number): number
}

/** The part of Node's `process` that is used here. Other JavaScript runtimes may not provide it. */
interface HostProcess {
  getBuiltinModule?(id: 'node:module'): { createRequire(from: string): (id: string) => unknown }
}

/** A bundle in CommonJS format has `__filename` instead of `import.meta.url`. */
declare const __filename: string

/**
 * Finds the optional peer dependency `@node-rs/crc32`. Returns `undefined` if it is not installed, or if this is not
 * Node: the WASM kernels then handle all inputs. zlib's crc32 is not used, because it is never even 10% faster than the
 * kernels.
 */
export function findNativeChecksum(): NativeChecksum | undefined {
  // Load node:module through the global `process`, because importing it would break every browser bundle.
  const { process } = globalThis as { readonly process?: HostProcess }
  try {
    const require = process?.getBuiltinModule?.('node:module').createRequire(import.meta.url ?? __filename)
    return require?.('@node-rs/crc32') as NativeChecksum | undefined
  } catch {
    // The package is not installed, or has no binary for this platform. Neither is an error.
    return undefined
  }
}

export const nativeChecksumCheck = is.implementing('NativeChecksum', 'crc32', 'crc32c')
