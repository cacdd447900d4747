import type { KeyRangeInput } from '@stratakv/client'
import { StrataError } from '@stratakv/core'
import { Command } from 'commander'
import { parseCountFlag, parseSecondsFlag, parseTimestampFlag } from '../backup-flags.ts'
import type { DataClient } from './data-client.ts'
import { getKeyFormat, type KeyFormat } from './key-format.ts'

/** Dependencies of the data commands, for a single `stratakv` invocation or a whole shell session. */
export interface DataDeps {
  /** Calls `work` with a client for the cluster, keyspace and key mode that the flags of `command` select. */
  run(command: Command, work: (client: DataClient) => Promise<void>): Promise<void>
  print(line: string): void
  /** Prints a message that is not part of the result. */
  printNotice(line: string): void
}

interface FormatFlags {
  readonly hex?: boolean
  readonly json?: boolean
}

interface ScanFlags extends FormatFlags {
  readonly start?: string
  readonly end?: string
  readonly limit: string
  readonly reverse?: boolean
  readonly keysOnly?: boolean
  readonly at?: string
}

/** The key does not exist. This is an error so that the command exits with a non-zero code. */
class KeyNotFoundError extends StrataError {
  readonly code = 'STRATAKV_KEY_NOT_FOUND'
  constructor(key: string, mode: DataClient['mode']) {
    super(
      mode === 'raw' ? `raw key ${key} not found` : `transactional key ${key} not found (it may exist as a raw key)`,
    )
  }
}

/** Mutually exclusive options were given. */
class FlagConflictError extends StrataError {
  readonly code = 'STRATAKV_FLAG_CONFLICT'
}

const maxScanLimit = 999_999

/** Creates the `get`, `put`, `scan` and `delete` commands. */
export function dataCommands(deps: DataDeps): Command[] {
  const { run, print } = deps
  const createCommand = (name: string, description: string) =>
    new Command(name)
      .description(description)
      .option('--hex', 'keys and values are hexadecimal')
      .option('--json', 'print JSON, one object per line')
  return [
    createCommand('get', 'Print the value of a key.')
      .argument('<key>', keyHelp)
      .option('--at <time>', 'read at this time or TSO timestamp (transactional keys only)')
      .action((key: string, flags: FormatFlags & { at?: string }, command: Command) =>
        run(command, async (client) => {
          const keyFormat = getKeyFormat(flags.hex ?? false)
          const at = flags.at === undefined ? undefined : parseAtFlag(client, flags.at)
          const value = await client.get(keyFormat.parse(key), at)
          if (value === undefined) throw new KeyNotFoundError(key, client.mode)
          print(flags.json ? JSON.stringify({ key, value: keyFormat.format(value) }) : keyFormat.format(value))
        }),
      ),
    createCommand('put', 'Write the value of a key.')
      .argument('<key>', keyHelp)
      .argument('<value>', 'the new value')
      .option('--ttl <duration>', 'time to live, such as 1h (raw keys only)')
      .action((key: string, value: string, flags: FormatFlags & { ttl?: string }, command: Command) =>
        run(command, async (client) => {
          const keyFormat = getKeyFormat(flags.hex ?? false)
          if (flags.ttl !== undefined && client.mode === 'txn')
            throw new FlagConflictError('--ttl is only supported for raw keys')
          const ttlSeconds = flags.ttl === undefined ? 0 : parseSecondsFlag('--ttl', flags.ttl)
          await client.put(keyFormat.parse(key), keyFormat.parse(value), ttlSeconds)
        }),
      ),
    createCommand('delete', 'Delete keys. Missing keys are ignored.')
      .argument('<key...>', keyHelp)
      .action((keyArgs: string[], flags: FormatFlags, command: Command) =>
        run(command, async (client) => {
          // Parse all keys first, so that an invalid one does not leave the deletion half done.
          const parsedKeys = keyArgs.map(getKeyFormat(flags.hex ?? false).parse)
          for (const key of parsedKeys) await client.delete(key)
        }),
      ),
    createCommand('scan', 'Print keys and their values in order.')
      .argument('[prefix]', 'key prefix')
      .option('--start <key>', 'start key, inclusive')
      .option('--end <key>', 'end key, exclusive')
      .option('--limit <count>', 'maximum number of keys to print', '100')
      .option('--reverse', 'scan in descending order')
      .option('--keys-only', 'omit the values')
      .option('--at <time>', 'read at this time or TSO timestamp (transactional keys only)')
      .action((prefix: string | undefined, flags: ScanFlags, command: Command) =>
        run(command, (client) => scan(deps, client, prefix, flags)),
      ),
  ]
}

const keyHelp = 'a string; escape binary bytes as \\x00'

async function scan(
  { print, printNotice }: DataDeps,
  client: DataClient,
  prefix: string | undefined,
  flags: ScanFlags,
): Promise<void> {
  const { hex = false, json, keysOnly = false, reverse = false } = flags
  const keyFormat = getKeyFormat(hex)
  const limit = parseCountFlag('--limit', flags.limit, maxScanLimit)
  const at = flags.at === undefined ? undefined : parseAtFlag(client, flags.at)
  let count = 0
  for await (const { key, value } of client.scan(toScanRange(keyFormat, prefix, flags), {
    limit,
    reverse,
    keysOnly,
    at,
  })) {
    const pair = [keyFormat.format(key), ...(keysOnly ? [] : [keyFormat.format(value)])]
    print(json ? JSON.stringify({ key: pair[0], value: pair[1] }) : pair.join('\t'))
    count++
  }
  if (count === limit) printNotice(`showing the first ${count} keys; raise --limit to see more`)
}

/** @throws FlagConflictError, InvalidEscapeError, FlagValueError */
function toScanRange(keyFormat: KeyFormat, prefix: string | undefined, { start, end }: ScanFlags): KeyRangeInput {
  if (prefix === undefined) {
    return {
      ...(start === undefined ? {} : { start: keyFormat.parse(start) }),
      ...(end === undefined ? {} : { end: keyFormat.parse(end) }),
    }
  }
  if (start !== undefined || end !== undefined)
    throw new FlagConflictError('a prefix cannot be combined with --start or --end')
  return { prefix: keyFormat.parse(prefix) }
}

function parseAtFlag(client: DataClient, text: string): bigint {
  if (client.mode === 'raw') throw new FlagConflictError('--at is only supported for transactional keys')
  return parseTimestampFlag(text)
}
