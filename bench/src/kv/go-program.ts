import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runCommand } from './process.ts'

const moduleDirectory = fileURLToPath(new URL('../../go-kv', import.meta.url))
/**
 * Output directory for binaries. It is kept between runs, so that Go relinks a binary only when its sources have
 * changed.
 */
const binaryDirectory = fileURLToPath(new URL('../../.bin', import.meta.url))

/** Builds a main package of the Go module `go-kv`, for example `./phases`. @returns the path of the binary */
export async function buildGoProgram(packagePath: '.' | './phases' | './timeline' | './writer'): Promise<string> {
  const binary = join(binaryDirectory, packagePath === '.' ? 'go-kv' : packagePath.slice('./'.length))
  await runCommand('go', ['build', '-o', binary, packagePath], moduleDirectory)
  return binary
}

let etcdBinary: Promise<string> | undefined

/** Builds the etcd server at the version that `etcd/go.mod` pins, once per process. @returns the path of the binary */
export function buildEtcd(): Promise<string> {
  const binary = join(binaryDirectory, 'etcd')
  const args = ['build', '-o', binary, 'go.etcd.io/etcd/server/v3']
  etcdBinary ??= runCommand('go', args, join(moduleDirectory, '..', 'etcd')).then(() => binary)
  return etcdBinary
}
