export interface CodeChange {
  /** The module, as `PACKAGE/PATH` without `src/` and the extension. */
  readonly module: string
  /** Must occur exactly once, both in the source and in the compiled code. */
  readonly find: string
  readonly replacement: string
}

/** A bug of a released version that chaos must find. As in the simulator, the production code has no flag for it. */
export interface PlantedBug {
  readonly name: string
  readonly changes: readonly CodeChange[]
  /** The options of the chaos run. */
  readonly flags: readonly string[]
  /** Matches a line of the run's `chaos.log`. */
  readonly anomaly: RegExp
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'future-read-loses-updates',
    changes: [
      {
        module: 'storage/timestamp-guard',
        find: 'timestamp <= this.#lastIssuedTs || this.#deps === undefined',
        replacement: 'true',
      },
      { module: 'client/txn/lock-acquisition', find: 'timestamp >= commitTs', replacement: 'true' },
      { module: 'client/txn/held-locks', find: 'readTs >= this.#forUpdateTs', replacement: 'true' },
      {
        module: 'client/txn/held-locks',
        find: 'this.#readTs = this.#forUpdateTs = readTs',
        replacement: 'this.#readTs = readTs; this.#raiseForUpdateTs(readTs)',
      },
    ],
    flags: ['--clients', 'kv', '--faults', 'read-ahead', '--seconds', '30'],
    anomaly: /anomaly in client kv: lost-(write|update)/,
  },
  {
    name: 'async-commit-falls-back',
    changes: [
      {
        module: 'storage/commands/prewrite',
        find: 'if (maxTs === undefined)',
        replacement: 'if (maxTs === undefined) return this.fallBack(); if (false)',
      },
    ],
    flags: ['--clients', 'rust', '--faults', 'cut-off-from-pd', '--seconds', '30'],
    anomaly: /anomaly in transactions: lost-write .*\(rust \w+\/async/,
  },
  {
    name: 'no-reset-after-status',
    changes: [{ module: 'grpc/server-response', find: 'stream.readableEnded', replacement: 'true' }],
    flags: ['--clients', 'rust', '--faults', 'resign-pd-leader', '--seconds', '10'],
    anomaly: /anomaly: .*no txn write of the rust client succeeded/,
  },
]

/** @throws Error unless the change's pattern occurs exactly once in `code` */
export function applyChange(code: string, { module, find, replacement }: CodeChange): string {
  const parts = code.split(find)
  if (parts.length !== 2)
    throw new Error(`"${find}" occurs in ${module} ${parts.length - 1} times, expected once; update planted-bugs.ts`)
  return parts.join(replacement)
}
