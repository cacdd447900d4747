import { spawnSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Why a small file system cannot be mounted here, if it cannot. Containers often run as root without that capability.
 */
export function whyNoMount(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'mounting a small disk needs Linux and root'
  const probe = join(tmpdir(), `stratakv-mount-probe-${process.pid}`)
  const script = 'mkdir "$0" && mount -t tmpfs -o size=4k none "$0" && umount "$0"; s=$?; rmdir "$0"; exit $s'
  return spawnSync('sh', ['-c', script, probe]).status === 0 ? undefined : 'mount is not permitted here'
}

export function run(command: string, ...parameters: string[]): void {
  const { status, stderr } = spawnSync(command, parameters, { encoding: 'utf8' })
  if (status !== 0) throw new Error(`${command} failed: ${stderr}`)
}

/** Mounts an empty file system of this size. */
export async function mountSmallDisk(sizeMib: number): Promise<{ readonly path: string } & AsyncDisposable> {
  const path = await mkdtemp(join(tmpdir(), 'stratakv-full-'))
  run('mount', '-t', 'tmpfs', '-o', `size=${sizeMib}m`, 'none', path)
  return {
    path,
    async [Symbol.asyncDispose]() {
      run('umount', '-l', path)
      await rm(path, { recursive: true })
    },
  }
}
