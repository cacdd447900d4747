import { writtenBytes } from '../process-stats.ts'

/** The kernel's accounting for this process, including all its threads. */
export interface ProcessUsage {
  /** User and system time. */
  readonly cpuSeconds: number
  /** Bytes sent to storage. */
  readonly writtenBytes: number
}

export function processUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage()
  return { cpuSeconds: (user + system) / 1e6, writtenBytes: writtenBytes(process.pid) }
}
