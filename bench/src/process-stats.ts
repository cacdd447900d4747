import { readFileSync } from 'node:fs'
import { runCommand } from './kv/process.ts'

const readProc = (pid: number, file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8')

/** User and system time of all threads, and of the running child processes. Linux counts it in ticks of 10 ms. */
export function cpuMicroseconds(pid: number): number {
  const fields = readProc(pid, 'stat').split(') ')[1]!.split(' ')
  const ownTime = 10_000 * (Number(fields[11]) + Number(fields[12]))
  const children = readProc(pid, `task/${pid}/children`).match(/\d+/g) ?? []
  return children.map((child) => cpuMicroseconds(Number(child))).reduce((sum, time) => sum + time, ownTime)
}

/** The sum of {@link cpuMicroseconds} over several processes. */
export function totalCpuMicroseconds(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + cpuMicroseconds(pid), 0)
}

/** Whether a signal such as SIGSTOP has suspended the process. */
export function isSuspended(pid: number): boolean {
  return /^State:\s+T/m.test(readProc(pid, 'status'))
}

/** Bytes that the process has caused to be written to a disk. */
export function writtenBytes(pid: number): number {
  return Number(/^write_bytes: (\d+)/m.exec(readProc(pid, 'io'))![1])
}

/** The CPU time of all processes on the machine since it started, in seconds. */
export function machineCpuSeconds(): number {
  const [user, nice, system, , , irq, softIrq] = readFileSync('/proc/stat', 'utf8').match(/\d+/g)!.map(Number)
  return (user! + nice! + system! + irq! + softIrq!) / 100
}

/** The highest resident set size so far. */
export function peakRssBytes(pid: number): number {
  return 1024 * Number(/^VmHWM:\s+(\d+)/m.exec(readProc(pid, 'status'))![1])
}

/** Allocated disk space, including preallocated parts of files. */
export async function diskUsageBytes(directory: string): Promise<number> {
  // `du` fails if a compaction removes a file meanwhile, but still prints the total.
  return 1024 * Number.parseInt(await runCommand('sh', ['-c', 'du -sk "$0" 2>/dev/null; true', directory], '.'), 10)
}
