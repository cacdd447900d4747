import { readFileSync } from 'node:fs'

/** Clock ticks in which Linux counts the CPU time of a process. */
const tickMs = 10

/** CPU time in milliseconds that a process has used so far, with all its threads. */
export function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  // The command name is in parentheses and may contain spaces, so fields are counted after it.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[11]) + Number(fields[12])) * tickMs
}
