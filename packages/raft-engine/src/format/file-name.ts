import { assert, is } from '@stratakv/core/internal'

/**
 * The `append` queue holds foreground writes. The `rewrite` queue holds live data that was copied out of older files.
 */
export type LogQueue = 'append' | 'rewrite'

export interface LogFileName {
  /** `reserved` files are kept for reuse as append files. Their contents are meaningless. */
  readonly kind: LogQueue | 'reserved'
  readonly seq: number
}

const seqDigits = 16
const suffixes = { append: '.raftlog', rewrite: '.rewrite', reserved: '.raftlog.reserved' } as const
const pattern = /^(\d{16})\.(raftlog|rewrite|raftlog\.reserved)$/
const kinds = { raftlog: 'append', rewrite: 'rewrite', 'raftlog.reserved': 'reserved' } as const

export const logQueueCheck = is.keyOf<LogQueue>({ append: true, rewrite: true })

/** Returns the name of a log file. Each queue numbers its files from 1, without gaps. */
export function logFileName(queue: LogQueue, seq: number): string {
  return formatName(queue, seq)
}

export function reservedFileName(seq: number): string {
  return formatName('reserved', seq)
}

/**
 * Parses the name of a file in a log directory. Returns `undefined` if it is not a log file: the suffix is unknown, the
 * sequence number does not have 16 digits, or the sequence number is 0 or above 2^53 - 1. (TiKV's Raft Engine checks
 * only the first 16 characters and the suffix. Here the whole name must match.)
 */
export function parseFileName(name: string): LogFileName | undefined {
  const match = pattern.exec(name)
  if (match === null) return undefined
  const seq = Number(match[1])
  if (seq === 0 || !Number.isSafeInteger(seq)) return undefined
  return { kind: kinds[match[2] as keyof typeof kinds], seq }
}

function formatName(kind: keyof typeof suffixes, seq: number): string {
  assert(Number.isSafeInteger(seq) && seq > 0, 'file sequence number must be a positive safe integer')
  return `${String(seq).padStart(seqDigits, '0')}${suffixes[kind]}`
}
