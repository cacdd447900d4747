export interface CodeChange {
  /** Path of the source file, relative to `packages/`. */
  readonly file: string
  /** Must occur exactly once, both in the file and in the bundle of the `stratakv` command. */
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
        file: 'storage/src/timestamp-guard.ts',
        find: 'return timestamp <= this.#lastIssuedTs ||',
        replacement: 'return true ||',
      },
      { file: 'client/src/txn/lock-acquisition.ts', find: 'timestamp >= commitTs', replacement: 'true' },
      { file: 'client/src/txn/held-locks.ts', find: 'readTs >= this.#forUpdateTs', replacement: 'true' },
      {
        file: 'client/src/txn/held-locks.ts',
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
        file: 'storage/src/commands/prewrite.ts',
        find: 'if (maxTs ===',
        replacement: 'if (maxTs === undefined) return this.fallBack(); if (maxTs ===',
      },
    ],
    flags: ['--clients', 'rust', '--faults', 'cut-off-from-pd', '--seconds', '30'],
    anomaly: /anomaly in transactions: lost-write .*\(rust \w+\/async/,
  },
  {
    name: 'no-reset-after-status',
    changes: [
      {
        file: 'grpc/src/server-response.ts',
        find: '.readableEnded) return',
        replacement: '.readableEnded || true) return',
      },
    ],
    flags: ['--clients', 'rust', '--faults', 'resign-pd-leader', '--seconds', '10'],
    anomaly: /anomaly: .*no txn write of the rust client succeeded/,
  },
]

/** @throws Error unless the change's pattern occurs exactly once in `code` */
export function applyChange(code: string, { file, find, replacement }: CodeChange): string {
  const parts = code.split(find)
  if (parts.length !== 2)
    throw new Error(`"${find}" of ${file} occurs ${parts.length - 1} times, expected once; update planted-bugs.ts`)
  return parts.join(replacement)
}
