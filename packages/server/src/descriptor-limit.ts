import { readFileSync } from 'node:fs'

/** Taken where the limit cannot be read. Most systems allow at least this many. */
const usualCount = 1024

/** Number of files and connections that this process may have open (`ulimit -n`). Node raises the soft limit to the hard one itself. */
export function maxDescriptorCount(): number {
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]
    return limit === undefined ? Number.POSITIVE_INFINITY : Number(limit)
  } catch {
    // Only Linux has this file.
    return usualCount
  }
}
