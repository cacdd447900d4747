import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { hasCommand, runCommand } from '../kv/process.ts'

const sourcePath = fileURLToPath(new URL('../../slow-disk/slow-disk.c', import.meta.url))

/** The environment variables that delay a process's syncs, and a counter of those syncs. */
export interface SyncMonitor {
  readonly env: Readonly<Record<string, string>>
  /** Returns the number of syncs that the process has made so far. */
  count(): number
}

/** What a process has passed to the system calls for one class of files. */
export interface FileWrites {
  readonly syncs: number
  readonly bytes: number
}

/** The speed of a simulated disk, on top of the time that the real one takes. */
export interface DiskModel {
  readonly syncDelayUs: number
  /** A sync also waits until all earlier writes of its process would have finished at this rate. 0: no limit. */
  readonly writeBytesPerSecond: number
}

/** The environment variables that give each process a simulated disk, and the counters of all those processes. */
export interface DiskMonitor {
  readonly env: Readonly<Record<string, string>>
  /** Returns the totals so far: one for each pattern, and then one for all other files. */
  read(): FileWrites[]
}

/** Simulates a slow disk through `LD_PRELOAD`, so that it applies equally to RocksDB, Rust and Node. */
export interface SlowDisk {
  /** Returns a monitor whose environment delays each sync by `delayUs` and counts the syncs. */
  delaySyncs(delayUs: number): SyncMonitor
  /** @param patterns up to 15 glob patterns for whole paths. A file counts for the first that it matches. */
  monitor(model: DiskModel, patterns: readonly string[]): DiskMonitor
  /** Returns the environment for processes whose reads from files can be delayed while they run. The delay starts at 0. */
  delayReads(): { readonly env: Readonly<Record<string, string>>; setDelayUs(delayUs: number): void }
  /**
   * Returns the environment variables that limit the rate at which a process writes SST and blob files. Flushes and
   * compactions become slow, as on a cloud disk, but WAL writes are not throttled. `diskBytes` is the disk size that
   * the process sees. A small size makes a store use small memtables.
   */
  throttleSstWrites(bytesPerSecond: number, diskBytes: number): Readonly<Record<string, string>>
}

/** Builds the LD_PRELOAD library. Returns undefined without a C compiler, or on systems other than Linux. */
export async function buildSlowDisk(directory: string): Promise<SlowDisk | undefined> {
  if (process.platform !== 'linux' || !(await hasCommand('cc', '--version'))) return undefined
  const library = join(directory, 'slow-disk.so')
  await runCommand('cc', ['-O2', '-shared', '-fPIC', '-o', library, sourcePath], directory)
  const sharedNumber = () => {
    const file = join(mkdtempSync(join(directory, 'setting-')), 'value')
    writeFileSync(file, new BigUint64Array(1))
    return { file, set: (value: number) => writeFileSync(file, BigUint64Array.of(BigInt(value)), { flag: 'r+' }) }
  }
  const monitor: SlowDisk['monitor'] = ({ syncDelayUs, writeBytesPerSecond }, patterns) => {
    const file = join(mkdtempSync(join(directory, 'counters-')), 'counters')
    return {
      env: {
        LD_PRELOAD: library,
        STRATA_SYNC_DELAY_US: `${syncDelayUs}`,
        STRATA_WRITE_BYTES_PER_SECOND: `${writeBytesPerSecond}`,
        STRATA_COUNTERS_FILE: file,
        ...(patterns.length > 0 && { STRATA_FILE_PATTERNS: patterns.join(':') }),
      },
      read() {
        const counters = new BigUint64Array(new Uint8Array(readFileSync(file)).buffer)
        return Array.from({ length: patterns.length + 1 }, (_, index) => ({
          syncs: Number(counters[2 * index]),
          bytes: Number(counters[2 * index + 1]),
        }))
      },
    }
  }

  return {
    monitor,
    delaySyncs(syncDelayUs) {
      const { env, read } = monitor({ syncDelayUs, writeBytesPerSecond: 0 }, [])
      return { env, count: () => read()[0]!.syncs }
    },
    delayReads() {
      const { file, set } = sharedNumber()
      return { env: { LD_PRELOAD: library, STRATA_READ_DELAY_FILE: file }, setDelayUs: set }
    },
    throttleSstWrites: (bytesPerSecond, diskBytes) => ({
      LD_PRELOAD: library,
      STRATA_TABLE_BYTES_PER_SECOND: `${bytesPerSecond}`,
      STRATA_DISK_BYTES: `${diskBytes}`,
    }),
  }
}
