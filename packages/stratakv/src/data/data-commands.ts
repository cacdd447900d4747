import type { KeyRangeInput } from '@stratakv/client'
import { physicalMs } from '@stratakv/core'
import { describeIndexKey, isJson, isTupleKey, type StoredRecord, toRecord } from '@stratakv/dashboard/internal'
import { Command } from 'commander'
import { parseCountFlag, parseSecondsFlag, parseTimestampFlag } from '../backup-flags.ts'
import { CommandError } from '../command-error.ts'
import type { DataClient } from './data-client.ts'
import { getDataFormat } from './data-format.ts'
import { readValueInput, writeValueFile } from './value-io.ts'

/** Dependencies of the data commands, for a single `stratakv` invocation or a whole shell session. */
export interface DataDeps {
  /** Calls `work` with a client for the cluster, keyspace and key mode that the flags of `command` select. */
  run(command: Command, work: (client: DataClient) => Promise<void>): Promise<void>
  write(data: string | Uint8Array): void
  /** Prints a message that is not part of the result. */
  printNotice(line: string): void
  /** Where `put` reads a value that is not an argument. */
  readonly stdin?: () => NodeJS.ReadStream
  /** Ends `watch` without an error. */
  readonly watchSignal?: AbortSignal | undefined
}

/** The flags of all data commands. Each command declares its own subset. */
interface Flags {
  readonly hex?: boolean
  readonly json?: boolean
  readonly at?: string
  readonly output?: string
  readonly file?: string
  readonly ttl?: string
  readonly start?: string
  readonly end?: string
  readonly limit?: string
  readonly reverse?: boolean
  readonly keysOnly?: boolean
  readonly from?: string
}

/** One invocation of a command. */
interface Call extends DataDeps {
  readonly client: DataClient
  readonly flags: Flags
}

const maxLimit = 999_999
const keyHelp = 'a tuple such as ["users",42], or a string with binary bytes escaped as \\x00'
const prefixHelp = 'the first parts of tuple keys, such as ["users"], or the start of string keys'
const atHelp = 'read at this time or TSO timestamp (transactional keys only)'

/** Creates the `get`, `put`, `delete`, `scan` and `watch` commands. */
export function dataCommands(deps: DataDeps): Command[] {
  const createCommand = (
    name: string,
    description: string,
    action: (call: Call, ...args: string[]) => Promise<void>,
  ) => {
    const command = new Command(name)
    return command
      .description(description)
      .option('--hex', 'keys and values are the stored bytes in hexadecimal')
      .option('--json', 'print JSON, one object per line')
      .action(() => deps.run(command, (client) => action({ ...deps, client, flags: command.opts() }, ...command.args)))
  }
  const withRange = (command: Command) =>
    command
      .argument('[prefix]', prefixHelp)
      .option('--start <key>', 'start key, inclusive')
      .option('--end <key>', 'end key, exclusive')

  return [
    createCommand('get', 'Print the value of a key.', get)
      .argument('<key>', keyHelp)
      .option('--at <time>', atHelp)
      .option('--output <path>', 'write the value to a file, or to standard output (-), without escapes or a newline'),
    createCommand('put', 'Write the value of a key.', put)
      .argument('<key>', keyHelp)
      .argument('[value]', 'JSON, or a string with escapes (default: the bytes of standard input)')
      .option('--file <path>', 'take the value from a file, or from standard input (-)')
      .option('--ttl <duration>', 'time to live, such as 1h (tuple keys and raw keys only)'),
    createCommand('delete', 'Delete keys. Missing keys are ignored.', deleteKeys).argument('<key...>', keyHelp),
    withRange(createCommand('scan', 'Print keys and their values in order.', scan))
      .option('--limit <count>', 'maximum number of keys to print', '100')
      .option('--reverse', 'scan in descending order')
      .option('--keys-only', 'omit the values')
      .option('--at <time>', atHelp),
    withRange(createCommand('watch', 'Print puts and deletes as they are committed, until Ctrl-C.', watch))
      .option('--from <time>', 'start with the changes after this time or TSO timestamp (default: now)')
      .option('--limit <count>', 'exit after this many changes'),
  ]
}

async function get(call: Call, keyText: string): Promise<void> {
  const { client, flags, write, printNotice } = call
  if (flags.output !== undefined && flags.json)
    throw new CommandError('STRATAKV_FLAG_CONFLICT', '--output cannot be combined with --json')
  const format = getDataFormat(flags.hex)
  const key = format.parseKey(keyText)
  const at = await client.readTimestamp(parseTime('--at', flags.at))
  const stored = await client.get(key, at)
  if (stored === undefined)
    throw new CommandError(
      'STRATAKV_KEY_NOT_FOUND',
      client.mode === 'raw'
        ? `raw key ${keyText} not found`
        : `transactional key ${keyText} not found (it may exist as a raw key)`,
    )
  const record = recordOf(call, key, stored)
  if (hasExpired(record, at))
    throw new CommandError('STRATAKV_KEY_NOT_FOUND', `key ${keyText} expired at ${formatExpiry(record)}`)
  if (flags.json) return printRow(call, key, record, at)
  if (flags.output === undefined) write(`${format.formatValue(record.value)}\n`)
  else if (flags.output === '-') write(record.value)
  else await writeValueFile(flags.output, record.value)
  if (record.expiresAtMs !== undefined) printNotice(`expires ${formatExpiry(record)}`)
}

async function put({ client, flags, stdin, printNotice }: Call, keyText: string, valueText?: string): Promise<void> {
  if (valueText !== undefined && flags.file !== undefined)
    throw new CommandError('STRATAKV_FLAG_CONFLICT', 'a value cannot be combined with --file')
  const format = getDataFormat(flags.hex)
  const key = format.parseKey(keyText)
  const isRecord = client.mode === 'txn' && !flags.hex && isTupleKey(key)
  if (flags.ttl !== undefined && client.mode === 'txn' && !isRecord)
    throw new CommandError(
      'STRATAKV_FLAG_CONFLICT',
      '--ttl is only supported for raw keys, and for tuple keys such as ["sessions",1]',
    )
  const ttlSeconds = flags.ttl === undefined ? 0 : parseSecondsFlag('--ttl', flags.ttl)
  const value = valueText === undefined ? await readValueInput(flags.file, stdin?.()) : format.parseValue(valueText)
  if (!isRecord) return client.put(key, value, ttlSeconds)
  const expiresAtMs = ttlSeconds === 0 ? undefined : (await client.nowMs()) + ttlSeconds * 1000
  await client.putRecord(key, { value, expiresAtMs })
  if (valueText !== undefined && !isJson(valueText))
    printNotice(
      'warning: the value is not JSON, which @stratakv/kv expects by default. A JSON string has double quotes',
    )
}

async function deleteKeys({ client, flags }: Call, ...keyTexts: string[]): Promise<void> {
  // Parse all keys first, so that an invalid one does not leave the deletion half done.
  for (const key of keyTexts.map(getDataFormat(flags.hex).parseKey)) await client.delete(key)
}

async function scan(call: Call, prefix?: string): Promise<void> {
  const { client, flags, printNotice } = call
  const { keysOnly = false, reverse = false } = flags
  const limit = parseCountFlag('--limit', flags.limit!, maxLimit)
  const range = toRange(prefix, flags)
  const at = await client.readTimestamp(parseTime('--at', flags.at))
  let count = 0
  for await (const { key, value } of client.scan(range, { limit, reverse, keysOnly }, at)) {
    printRow(call, key, keysOnly ? undefined : recordOf(call, key, value), at)
    count++
  }
  if (count === limit) printNotice(`showing the first ${count} keys; raise --limit to see more`)
}

async function watch(call: Call, prefix?: string): Promise<void> {
  const { client, flags, printNotice, watchSignal } = call
  let remaining =
    flags.limit === undefined ? Number.POSITIVE_INFINITY : parseCountFlag('--limit', flags.limit, maxLimit)
  let isSubscribed = false
  try {
    for await (const { changes } of client.changes(
      toRange(prefix, flags),
      parseTime('--from', flags.from),
      watchSignal,
    )) {
      if (!isSubscribed) printNotice('watching for changes; press Ctrl-C to stop')
      isSubscribed = true
      for (const { key, value, timestamp, expiresAtUnixSeconds } of changes) {
        const record = value && { expiresAtMs: expiresAtUnixSeconds * 1000 || undefined, ...recordOf(call, key, value) }
        printRow(call, key, record, timestamp, { timestamp: String(timestamp), type: record ? 'put' : 'delete' })
        if (--remaining === 0) return
      }
    }
  } catch (error) {
    if (!watchSignal?.aborted) throw error
  }
}

function recordOf({ client, flags }: Call, key: Uint8Array, stored: Uint8Array): StoredRecord {
  return client.mode === 'txn' && !flags.hex ? toRecord(key, stored) : { value: stored }
}

/** Prints `leading`, the key, the value and its expiry time, as JSON or separated by tabs. */
function printRow(
  { client, flags, write }: Call,
  key: Uint8Array,
  record: StoredRecord | undefined,
  at: bigint | undefined,
  leading: Readonly<Record<string, string>> = {},
): void {
  const format = getDataFormat(flags.hex)
  const row = { ...leading, key: format.formatKey(key), ...(record && { value: format.formatValue(record.value) }) }
  const expiresAt = record && formatExpiry(record)
  const isExpired = record !== undefined && hasExpired(record, at)
  const indexNote = client.mode === 'txn' && record !== undefined && !flags.hex ? describeIndexKey(key) : undefined
  const note = expiresAt === undefined ? indexNote : `${isExpired ? 'expired' : 'expires'} ${expiresAt}`
  if (flags.json) write(`${JSON.stringify({ ...row, expiresAt, isExpired: isExpired || undefined })}\n`)
  else write(`${[...Object.values(row), ...(note === undefined ? [] : [note])].join('\t')}\n`)
}

function hasExpired({ expiresAtMs }: StoredRecord, at: bigint | undefined): boolean {
  return expiresAtMs !== undefined && at !== undefined && expiresAtMs <= physicalMs(at)
}

function formatExpiry({ expiresAtMs }: StoredRecord): string | undefined {
  // `toJSON` returns null for a time beyond the range of `Date`.
  return expiresAtMs === undefined ? undefined : (new Date(expiresAtMs).toJSON() ?? `${expiresAtMs} ms`)
}

/** @throws STRATAKV_FLAG_CONFLICT, and the errors of parsing a key */
function toRange(prefix: string | undefined, { start, end, hex }: Flags): KeyRangeInput {
  const { parseKey, parsePrefix } = getDataFormat(hex)
  if (prefix === undefined) return { start: parseKey(start ?? ''), end: parseKey(end ?? '') }
  if (start !== undefined || end !== undefined)
    throw new CommandError('STRATAKV_FLAG_CONFLICT', 'a prefix cannot be combined with --start or --end')
  return parsePrefix(prefix)
}

function parseTime(flag: string, text: string | undefined): bigint | undefined {
  return text === undefined ? undefined : parseTimestampFlag(text, flag)
}
