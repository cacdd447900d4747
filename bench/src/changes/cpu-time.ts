import { readFileSync } from 'node:fs'

/** Length of the clock tick in which Linux reports process CPU time (`USER_HZ` = 100). */
const tickMs = 10

/** Returns the CPU time that all threads of a process have used so far, in milliseconds. */
export function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  // The command name is in parentheses and may contain spaces, so fields are counted after it.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[11]) + Number(fields[12])) * tickMs
}
