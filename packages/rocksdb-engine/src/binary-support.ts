import { readFileSync } from 'node:fs'
import { errorMessage } from '@stratakv/core/internal'

/** The version of the binaries in `package.json`. */
export const bindingVersion = '2.18.0'

/** What decides whether RocksDB's binary is installed and loads. */
export interface Host {
  readonly platform: string
  readonly arch: string
  readonly isMusl: boolean
}

export function currentHost(): Host {
  const { platform, arch } = process
  return { platform, arch, isMusl: platform === 'linux' && isMusl() }
}

function isMusl(): boolean {
  try {
    return /\/ld-musl-|musl\/(lib\/)?libc\.so/.test(readFileSync('/proc/self/maps', 'latin1'))
  } catch {
    // Without /proc, the reason is only less specific.
    return false
  }
}

/** The binding also has `-musl` packages, but their binaries are linked against glibc 2.38. */
export function binaryPackage({ platform, arch }: Pick<Host, 'platform' | 'arch'>): string {
  return `@harperfast/rocksdb-js-${platform}-${arch}${platform === 'linux' ? '-glibc' : ''}`
}

/** Returns one line. Dynamic linkers report their errors only as text. */
export function explainLoadFailure(cause: unknown, host: Host): string {
  const { platform, arch } = host
  if (!['linux', 'darwin', 'win32'].includes(platform) || !['x64', 'arm64'].includes(arch))
    return `RocksDB has no binary for ${platform}-${arch}`
  if (host.isMusl) return "RocksDB's binary needs glibc, and this system has musl"
  const { code }: { code?: unknown } = Object(cause)
  if (code === 'MODULE_NOT_FOUND') {
    const install = `npm install ${binaryPackage(host)}@${bindingVersion}`
    return `RocksDB's binary, an optional dependency, is not installed or not next to the bundle: run "${install}"`
  }
  const detail = errorMessage(cause).trim().replaceAll(/\s+/g, ' ')
  if (/GLIBC_[\d.]+' not found/.test(detail)) return "RocksDB's binary needs glibc 2.34, and this system's is older"
  if (/(GLIBCXX|CXXABI)_[\d.]+' not found/.test(detail))
    return "RocksDB's binary needs the libstdc++ of GCC 12 (GLIBCXX_3.4.30), and this system's is older"
  if (platform === 'darwin' && /newer than running OS|Symbol not found/i.test(detail))
    return `RocksDB's binary is built for macOS 26: ${detail}`
  return detail
}
