import type { KeyRange } from '@stratakv/client'
import { StrataError } from '@stratakv/core'
import { Command } from 'commander'
import { countOf, secondsOf, timestampOf } from '../backup-flags.ts'
import type { KeyAccess } from './key-access.ts'
import { type KeyText, keyText } from './key-text.ts'

/** What the commands work with: that of one call of `stratakv`, or of a whole shell. */
export interface DataDeps {
  /** Calls `work` with access to the keys that the flags of `command` name. */
  run(command: Command, work: (keys: KeyAccess) => Promise<void>): Promise<void>
  print(line: string): void
  /** For what is not a result. */
  remark(line: string): void
}

interface FormFlags {
  readonly hex?: boolean
  readonly json?: boolean
}

interface ScanFlags extends FormFlags {
  readonly start?: string
  readonly end?: string
  readonly limit: string
  readonly reverse?: boolean
  readonly keysOnly?: boolean
  readonly at?: string
}

/** The key is not there. The exit code tells scripts. */
class KeyNotFoundError extends StrataError {
  readonly code = 'STRATAKV_KEY_NOT_FOUND'
  constructor(key: string, mode: KeyAccess['mode']) {
    super(
      mode === 'raw'
        ? `there is no raw key ${key}`
        : `there is no transactional key ${key}, but there may be a raw one`,
    )
  }
}

/** The command was given two things of which one is possible. */
class FlagConflictError extends StrataError {
  readonly code = 'STRATAKV_FLAG_CONFLICT'
}

const maxScanLimit = 999_999

/** `get`, `put`, `scan` and `delete`. */
export function dataCommands(deps: DataDeps): Command[] {
  const { run, print } = deps
  const formed = (name: string, description: string) =>
    new Command(name)
      .description(description)
      .option('--hex', 'keys and values are hexadecimal')
      .option('--json', 'print JSON, one object in each line')
  return [
    formed('get', 'Print the value of a key.')
      .argument('<key>', keyHelp)
      .option('--at <time>', 'transactional keys as they were at this time or timestamp')
      .action((key: string, flags: FormFlags & { at?: string }, command: Command) =>
        run(command, async (keys) => {
          const text = keyText(flags.hex ?? false)
          const at = flags.at === undefined ? undefined : timestampAt(keys, flags.at)
          const value = await keys.get(text.read(key), at)
          if (value === undefined) throw new KeyNotFoundError(key, keys.mode)
          print(flags.json ? JSON.stringify({ key, value: text.write(value) }) : text.write(value))
        }),
      ),
    formed('put', 'Write the value of a key.')
      .argument('<key>', keyHelp)
      .argument('<value>', 'the new value')
      .option('--ttl <duration>', 'the value expires after this time, such as 1h; only for raw keys')
      .action((key: string, value: string, flags: FormFlags & { ttl?: string }, command: Command) =>
        run(command, async (keys) => {
          const text = keyText(flags.hex ?? false)
          if (flags.ttl !== undefined && keys.mode === 'txn')
            throw new FlagConflictError('values of transactional keys do not expire: --ttl is for raw keys')
          const ttlSeconds = flags.ttl === undefined ? 0 : secondsOf('--ttl', flags.ttl)
          await keys.put(text.read(key), text.read(value), ttlSeconds)
        }),
      ),
    formed('delete', 'Delete keys. It is no error if one is not there.')
      .argument('<key...>', keyHelp)
      .action((all: string[], flags: FormFlags, command: Command) =>
        run(command, async (keys) => {
          // All are read first: a wrong one must not leave half of the work done.
          const wanted = all.map(keyText(flags.hex ?? false).read)
          for (const key of wanted) await keys.delete(key)
        }),
      ),
    formed('scan', 'Print keys and their values in order.')
      .argument('[prefix]', 'only keys that begin with this')
      .option('--start <key>', 'first key')
      .option('--end <key>', 'first key that is left out')
      .option('--limit <count>', 'most keys to print', '100')
      .option('--reverse', 'from the last key to the first')
      .option('--keys-only', 'leave out the values')
      .option('--at <time>', 'transactional keys as they were at this time or timestamp')
      .action((prefix: string | undefined, flags: ScanFlags, command: Command) =>
        run(command, (keys) => scan(deps, keys, prefix, flags)),
      ),
  ]
}

const keyHelp = 'text, with \\x00 for bytes that are no text'

async function scan(
  { print, remark }: DataDeps,
  keys: KeyAccess,
  prefix: string | undefined,
  flags: ScanFlags,
): Promise<void> {
  const { hex = false, json, keysOnly = false, reverse = false } = flags
  const text = keyText(hex)
  const limit = countOf('--limit', flags.limit, maxScanLimit)
  const at = flags.at === undefined ? undefined : timestampAt(keys, flags.at)
  let count = 0
  for await (const { key, value } of keys.scan(rangeOf(text, prefix, flags), { limit, reverse, keysOnly, at })) {
    const pair = [text.write(key), ...(keysOnly ? [] : [text.write(value)])]
    print(json ? JSON.stringify({ key: pair[0], value: pair[1] }) : pair.join('\t'))
    count++
  }
  if (count === limit) remark(`these are the first ${count} keys; --limit shows more`)
}

/** @throws FlagConflictError, InvalidEscapeError, FlagValueError */
function rangeOf(text: KeyText, prefix: string | undefined, { start, end }: ScanFlags): KeyRange {
  if (prefix === undefined) {
    return {
      ...(start === undefined ? {} : { start: text.read(start) }),
      ...(end === undefined ? {} : { end: text.read(end) }),
    }
  }
  if (start !== undefined || end !== undefined)
    throw new FlagConflictError('a prefix is a range already: leave out --start and --end')
  return { prefix: text.read(prefix) }
}

function timestampAt(keys: KeyAccess, text: string): bigint {
  if (keys.mode === 'raw')
    throw new FlagConflictError('raw keys have no older versions: --at is for transactional keys')
  return timestampOf(text)
}
