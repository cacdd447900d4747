import type { KeySelection } from '@stratakv/admin'
import { fromHex } from '@stratakv/core/internal'
import { type Command, Option } from 'commander'
import { flagValueError } from './flag-value.ts'

/** The flags that {@link withSelectionFlags} adds. */
export interface SelectionFlags {
  readonly keyspace?: string
  readonly tidb?: boolean
  readonly txn?: boolean
  readonly raw?: boolean
  readonly start?: string
  readonly end?: string
}

/** Adds the flags that narrow a backup or a restore. */
export function withSelectionFlags(command: Command): Command {
  return command
    .option('--keyspace <name>', 'only this keyspace (API V2)')
    .addOption(new Option('--tidb', "only TiDB's keys").conflicts(['keyspace', 'raw']))
    .option('--txn', 'only transactional keys')
    .addOption(new Option('--raw', 'only raw keys').conflicts('txn'))
    .option('--start <hex>', 'only keys from this one on; with API V2, of --keyspace or --tidb')
    .option('--end <hex>', 'only keys before this one')
}

/** @throws STRATAKV_FLAG_VALUE */
export function toKeySelection({ keyspace, tidb, txn, raw, start, end }: SelectionFlags): KeySelection {
  const range = { start: parseHexFlag('--start', start), end: parseHexFlag('--end', end) }
  return {
    keyspace,
    tidb,
    mode: raw ? 'raw' : txn ? 'txn' : undefined,
    range: (start ?? end) === undefined ? undefined : range,
  }
}

function parseHexFlag(flag: string, text?: string): Uint8Array {
  const invalid = () => flagValueError(flag, text!, 'a key in hex such as 7573657231')
  // An unset shell variable must not widen the range that a restore replaces.
  if (text === '') throw invalid()
  try {
    return fromHex(text ?? '')
  } catch {
    throw invalid()
  }
}
