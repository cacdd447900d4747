import { readFileSync } from 'node:fs'

/** Fallback if the limit cannot be read. Most systems allow at least this many file descriptors. */
const fallbackLimit = 1024

/** The process's file descriptor limit (`ulimit -n`). Node.js raises the soft limit to the hard limit at startup. */
export function fileDescriptorLimit(): number {
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]
    return limit === undefined ? Number.POSITIVE_INFINITY : Number(limit)
  } catch {
    // Only Linux has this file.
    return fallbackLimit
  }
}
