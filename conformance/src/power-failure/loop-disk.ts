import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Clock, GiB } from '@stratakv/core'
import { buildDiskFault } from '../c-toolchain.ts'
import { poll } from '../poll.ts'

const maxUnmountMs = 30_000

const run = (command: string, ...args: string[]) => execFileSync(command, args, { stdio: ['ignore', 'ignore', 'pipe'] })

/** An ext4 file system on a loop device, which can lose power. */
export class LoopDisk {
  readonly path: string
  readonly #powerOff: string

  private constructor(path: string, powerOff: string) {
    this.path = path
    this.#powerOff = powerOff
  }

  /** Creates and mounts the disk in `directory`, or says what is missing on this machine. */
  static create(directory: string): LoopDisk | { readonly missing: string } {
    const powerOff = buildDiskFault('power-off', directory)
    if ('missing' in powerOff) return powerOff
    const disk = new LoopDisk(join(directory, 'disk'), powerOff.path)
    mkdirSync(disk.path)
    writeFileSync(disk.#image, '')
    truncateSync(disk.#image, GiB(8))
    try {
      run('mkfs.ext4', '-q', disk.#image)
      disk.#mount()
    } catch (error) {
      return { missing: `needs mkfs.ext4 and loop devices (${(error as Error).message.trim().replaceAll('\n', ': ')})` }
    }
    return disk
  }

  /**
   * Loses what was not synced, and mounts the disk again. The processes that use it must have been killed.
   * @param isTorn if true, some of the unsynced pages survive
   */
  async powerCycle(clock: Clock, isTorn: boolean): Promise<void> {
    const entries = isTorn ? readdirSync(this.path, { recursive: true, withFileTypes: true }) : []
    const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
    run(this.#powerOff, this.path, ...files)
    await poll(clock, maxUnmountMs, 'the disk stayed busy', () => run('umount', this.path))
    this.#mount()
  }

  unmount(): void {
    run('umount', '--lazy', this.path)
  }

  get #image(): string {
    return `${this.path}.img`
  }

  #mount(): void {
    run('mount', '-o', 'loop', this.#image, this.path)
  }
}
