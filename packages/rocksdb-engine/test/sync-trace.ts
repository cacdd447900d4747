/** A relevant system call in the trace. */
type TracedCall =
  | { readonly kind: 'write log' | 'sync log' | 'remove log'; readonly log: string }
  | { readonly kind: 'print'; readonly text: string }

/** A line that the traced process printed, and the state of the logs at that point. */
export interface TraceCheckpoint {
  readonly text: string
  /** Logs that have not been removed and have unsynced bytes. */
  readonly unsyncedLogs: readonly string[]
  /** Number of system calls so far that wrote to a log. */
  readonly logWriteCount: number
}

/** What happened to the log files during a trace. */
export interface SyncTrace {
  readonly checkpoints: readonly TraceCheckpoint[]
  /** All logs that were written to, in order. */
  readonly logs: readonly string[]
  /** Logs that had unsynced bytes at the end, or when they were removed. */
  readonly neverSynced: readonly string[]
}

/** Reads the output of `strace -f -y`, which shows the path of each descriptor. */
export function readSyncTrace(lines: readonly string[]): SyncTrace {
  const unsynced = new Set<string>()
  const neverSynced = new Set<string>()
  const logs = new Set<string>()
  const checkpoints: TraceCheckpoint[] = []
  let logWriteCount = 0
  for (const call of completedCalls(lines)) {
    if (call.kind === 'print') checkpoints.push({ text: call.text, unsyncedLogs: [...unsynced], logWriteCount })
    else if (call.kind === 'write log') {
      logWriteCount++
      unsynced.add(call.log)
      logs.add(call.log)
    } else {
      // A removed log is not counted as unsynced: LevelDB removes a log only after it has synced the table with the same data.
      if (call.kind === 'remove log' && unsynced.has(call.log)) neverSynced.add(call.log)
      unsynced.delete(call.log)
    }
  }
  for (const log of unsynced) neverSynced.add(log)
  return { checkpoints, logs: [...logs], neverSynced: [...neverSynced] }
}

/** The system calls in order. A write counts from its beginning and a sync only from its end, so that no engine looks better than it is. */
function* completedCalls(lines: readonly string[]): Generator<TracedCall> {
  const pendingSyncs = new Map<string, string>()
  for (const line of lines) {
    const [, thread, call, argument] = /^(\d+) +(?:<\.\.\. )?(\w+)(?:\(| resumed>)(.*)$/.exec(line) ?? []
    if (thread === undefined || call === undefined || argument === undefined) continue
    const resumed = line.includes(' resumed>')
    if (resumed && call !== 'fdatasync' && call !== 'fsync') continue
    const log = /(\d+\.log)/.exec(argument)?.[1]
    if (call === 'fdatasync' || call === 'fsync') {
      const target = resumed ? pendingSyncs.get(thread) : log
      if (line.includes('<unfinished ...>')) {
        if (target !== undefined) pendingSyncs.set(thread, target)
        continue
      }
      pendingSyncs.delete(thread)
      if (target !== undefined && / = 0$/.test(line)) yield { kind: 'sync log', log: target }
    } else if (call === 'unlink' || call === 'unlinkat') {
      if (log !== undefined) yield { kind: 'remove log', log }
    } else if (/^1</.test(argument)) {
      // The TypeScript compiler is traced too, and writes source text to its own descriptor 1.
      const text = /"((?:ACK|WROTE) .*?)\\n"/.exec(argument)?.[1]
      if (text !== undefined) yield { kind: 'print', text }
    } else if (log !== undefined && /^\d+<[^>]*\.log/.test(argument)) {
      yield { kind: 'write log', log }
    }
  }
}
