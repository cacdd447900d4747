import { readFileSync } from 'node:fs'

/** The kernel's accounting for this process, including all its threads. */
export interface ProcessUsage {
  /** User and system time. */
  readonly cpuSeconds: number
  /** Bytes sent to storage. */
  readonly writtenBytes: number
}

export function processUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage()
  return { cpuSeconds: (user + system) / 1e6, writtenBytes: writtenBytesOf('self') }
}

/** Bytes that a process has sent to storage. */
export function writtenBytesOf(pid: number | 'self'): number {
  return Number(/^write_bytes: (\d+)$/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])
}
