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

/** The speed of a simulated disk, on top of the time that the real one takes. */
export interface DiskModel {
  readonly syncDelayUs: number
  /** A sync also waits until all earlier writes of its process would have finished at this rate. 0: no limit. */
  readonly writeBytesPerSecond: number
}

/** The environment variables that give each process a simulated disk of its own, whose speed can change while it runs. */
export interface AdjustableDisk {
  readonly env: Readonly<Record<string, string>>
  setModel(model: DiskModel): void
}

/** The environment variables that give a process a disk whose syncs can block indefinitely. */
export interface HangingDisk {
  readonly env: Readonly<Record<string, string>>
  setHung(isHung: boolean): void
  /** Returns the number of syncs that have blocked since the last call of `setHung`. */
  blockedCount(): number
}

/** Simulates a slow disk through `LD_PRELOAD`, so that it applies equally to RocksDB, Rust and Node. */
export interface SlowDisk {
  /** Returns a monitor whose environment delays each sync by `delayUs` and counts the syncs. */
  delaySyncs(delayUs: number): SyncMonitor
  /** The disk starts without a delay or a limit. */
  adjustable(): AdjustableDisk
  /** The disk works until it is told to hang. */
  hanging(): HangingDisk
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
  await runCommand('cc', ['-std=c23', '-O2', '-shared', '-fPIC', '-o', library, sourcePath], directory)
  const shareNumbers = (count: number) => {
    const file = join(mkdtempSync(join(directory, 'shared-')), 'numbers')
    writeFileSync(file, new BigUint64Array(count))
    const set = (...values: number[]) => writeFileSync(file, BigUint64Array.from(values, BigInt), { flag: 'r+' })
    const get = (index: number) => Number(new BigUint64Array(new Uint8Array(readFileSync(file)).buffer)[index])
    return { file, set, get }
  }

  return {
    delaySyncs(delayUs) {
      const { file, get } = shareNumbers(1)
      return {
        env: { LD_PRELOAD: library, STRATA_SYNC_DELAY_US: `${delayUs}`, STRATA_SYNC_COUNT_FILE: file },
        count: () => get(0),
      }
    },
    adjustable() {
      const { file, set } = shareNumbers(2)
      return {
        env: { LD_PRELOAD: library, STRATA_DISK_MODEL_FILE: file },
        setModel: ({ syncDelayUs, writeBytesPerSecond }) => set(syncDelayUs, writeBytesPerSecond),
      }
    },
    hanging() {
      const { file, set, get } = shareNumbers(2)
      return {
        env: { LD_PRELOAD: library, STRATA_SYNC_HANG_FILE: file },
        setHung: (isHung) => set(Number(isHung), 0),
        blockedCount: () => get(1),
      }
    },
    delayReads() {
      const { file, set } = shareNumbers(1)
      return { env: { LD_PRELOAD: library, STRATA_READ_DELAY_FILE: file }, setDelayUs: set }
    },
    throttleSstWrites: (bytesPerSecond, diskBytes) => ({
      LD_PRELOAD: library,
      STRATA_TABLE_BYTES_PER_SECOND: `${bytesPerSecond}`,
      STRATA_DISK_BYTES: `${diskBytes}`,
    }),
  }
}
