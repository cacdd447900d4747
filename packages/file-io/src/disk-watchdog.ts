import {
  type Clock,
  DiskHangError,
  FileIoError,
  FileNotFoundError,
  type FileSystem,
  NoSpaceError,
  type Timer,
} from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/** A running {@link watchDisks}. */
export interface DiskWatchdog {
  /** Resolves when a disk hangs. */
  readonly hung: Promise<DiskHangError>
  /** The OS error, such as `EROFS`, of a directory whose last two probes have failed. */
  readonly errno: string | undefined
  /** Stops probing, and waits for the probes in flight. */
  close(): Promise<void>
}

/**
 * Number of timer ticks in one timeout period. A hang is detected by counting ticks instead of measuring elapsed time,
 * which avoids a false alarm when a suspended process resumes.
 */
const ticksPerTimeout = 6

/**
 * Detects hung disks by periodically writing and syncing a temporary file in each directory. Without this check, a
 * store with a hung disk would keep sending Raft heartbeats and remain leader while unable to complete writes. A
 * `timeoutMs` of 0 disables the probes.
 */
export function watchDisks(
  deps: { readonly fs: Pick<FileSystem, 'open' | 'remove'>; readonly clock: Clock },
  directories: readonly string[],
  timeoutMs: number,
): DiskWatchdog {
  checkArgument('deps', deps, is.having({ fs: is.implementing('FileSystem', 'open', 'remove'), clock: is.clock }))
  checkArgument('directories', directories, is.arrayOf(is.nonEmptyString))
  checkArgument('timeoutMs', timeoutMs, is.nonNegative)
  const { fs, clock } = deps
  const inFlight = new Map<string, { ticks: number; readonly done: Promise<unknown> }>()
  const failures = new Map<string, { readonly errno: string; readonly isRepeated: boolean }>()
  let timer: Timer | undefined
  const hung = new Promise<DiskHangError>((resolve) => {
    const tick = () => {
      for (const directory of directories) {
        const pending = inFlight.get(directory)
        if (pending === undefined) {
          // A probe that fails is not treated as a hang: a store with a full disk must keep serving reads, and the
          // engines report their own I/O errors.
          const onSettled = (errno: string | undefined) => {
            inFlight.delete(directory)
            if (errno === undefined) failures.delete(directory)
            else failures.set(directory, { errno, isRepeated: failures.has(directory) })
          }
          inFlight.set(directory, {
            ticks: 0,
            done: probe(fs, `${directory}/disk-probe.tmp`).then(
              () => onSettled(undefined),
              (error) => onSettled(errnoOf(error)),
            ),
          })
        } else if (++pending.ticks >= ticksPerTimeout) return resolve(new DiskHangError(directory, timeoutMs))
      }
      schedule()
    }
    const schedule = () => {
      timer = clock.after(Math.ceil(timeoutMs / ticksPerTimeout), tick)
    }
    if (timeoutMs > 0) schedule()
  })
  return {
    hung,
    get errno() {
      return [...failures.values()].find(({ isRepeated }) => isRepeated)?.errno
    },
    async close() {
      timer?.cancel()
      await Promise.all([...inFlight.values()].map(({ done }) => done))
    },
  }
}

function errnoOf(error: unknown): string | undefined {
  if (error instanceof NoSpaceError) return 'ENOSPC'
  if (error instanceof FileNotFoundError) return 'ENOENT'
  return error instanceof FileIoError ? error.errno : undefined
}

async function probe(fs: Pick<FileSystem, 'open' | 'remove'>, path: string): Promise<void> {
  const file = await fs.open(path, 'create')
  try {
    await file.writeAt([new Uint8Array(1)], 0)
    await file.sync('all')
  } catch (error) {
    // The free space shows a lack of bytes. It does not show a lack of inodes, which fails the `open`.
    if (!(error instanceof NoSpaceError)) throw error
  } finally {
    await file.close()
    await fs.remove(path)
  }
}
