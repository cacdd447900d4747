import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** The measurements of one moment. Each series has one value per process, directory or percentile. */
export interface Sample {
  /** Time since the start of the load. */
  readonly minutes: number
  /** Resident memory in MiB. */
  readonly memory: Series
  readonly descriptors: Series
  /** Allocated disk space in MiB. */
  readonly disk: Series
  /** Latency in ms of the operations that ended since the previous sample. */
  readonly latency: Series
}

/** A value is missing while its process is down. */
export type Series = Readonly<Record<string, number | undefined>>

const mib = (bytes: number) => Math.round((10 * bytes) / 2 ** 20) / 10

export function residentMiB(pid: number): number | undefined {
  const status = unlessGone(() => readFileSync(`/proc/${pid}/status`, 'utf8'))
  const kib = /VmRSS:\s*(\d+)/.exec(status ?? '')?.[1]
  return kib === undefined ? undefined : mib(1024 * Number(kib))
}

export function descriptorCount(pid: number): number | undefined {
  return unlessGone(() => readdirSync(`/proc/${pid}/fd`).length)
}

/** Counts allocated blocks, because preallocated space is not part of a file's size. */
export function diskMiB(directory: string): number {
  const bytesOf = (path: string): number =>
    unlessGone(() => {
      const stat = statSync(path)
      if (!stat.isDirectory()) return 512 * stat.blocks
      return readdirSync(path).reduce((sum, name) => sum + bytesOf(join(path, name)), 0)
    }) ?? 0
  return mib(bytesOf(directory))
}

/** The nearest-rank percentile, with `fraction` from 0 to 1. `undefined` without values. */
export function percentile(values: readonly number[], fraction: number): number | undefined {
  return values.toSorted((left, right) => left - right)[Math.max(0, Math.ceil(fraction * values.length) - 1)]
}

/** Processes exit and files are deleted while they are measured. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) return undefined
    throw error
  }
}
