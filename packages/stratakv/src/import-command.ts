import { type FileHandle, open, stat } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import type { KeyValue } from '@stratakv/client'
import { systemClock } from '@stratakv/core'
import { checkArgument, errorMessage, is } from '@stratakv/core/internal'
import { isTupleKey, putRecord } from '@stratakv/dashboard/internal'
import { Command } from 'commander'
import { CommandError } from './command-error.ts'
import { connectDataClient, type DataFlags, withDataFlags } from './data/data-connection.ts'
import { getDataFormat } from './data/data-format.ts'
import { ProgressLine } from './progress-line.ts'
import { withErrorReporting } from './run-node.ts'

interface ImportFlags extends DataFlags {
  readonly hex?: boolean
}

interface Row {
  readonly key: unknown
  readonly value: unknown
  readonly expiresAt?: string
  readonly isExpired?: boolean
}

const rowCheck = is.object<Row>({
  key: is.anyOf(is.nonEmptyString, is.array),
  value: is.satisfying('set', (value) => value !== undefined),
  expiresAt: is.optional(is.satisfying('a date and time', (text) => typeof text === 'string' && Date.parse(text) >= 0)),
  isExpired: is.optional(is.boolean),
})

/** While it is sorted, each value has its expiry time in front of it, as a double. NaN means none. */
const expiryBytes = 8

/** `stratakv import` loads transactional keys from JSON lines. */
export function importCommand(): Command {
  const command = new Command('import')
    .description('Load transactional keys from JSON lines. It is not atomic: after an error, run it again.')
    .argument(
      '[file]',
      'lines such as {"key":["users",1],"value":{"name":"Ada"}}, or those of scan --json (default: standard input)',
    )
    .option('--hex', 'keys and values are the stored bytes in hexadecimal')
    .addHelpText(
      'after',
      `
If the key is an array, the value is stored as JSON, exactly as written. Otherwise, as in the output of scan --json, a key or
value that is a string is read like an argument of \`stratakv put\`. A tuple key may have "expiresAt":"2030-01-01T00:00:00Z".`,
    )
    .action((file: string | undefined, flags: ImportFlags) => withErrorReporting(() => importLines(file, flags)))
  withDataFlags(command)
    .options.find(({ long }) => long === '--raw')!
    .hideHelp()
  return command
}

async function importLines(file: string | undefined, flags: ImportFlags): Promise<void> {
  if (flags.raw) throw new CommandError('STRATAKV_FLAG_CONFLICT', 'import supports only transactional keys, not --raw')
  await using handle = file === undefined || file === '-' ? undefined : await openInput(file)
  await using client = await connectDataClient(flags)
  const input = handle?.createReadStream({ autoClose: false }) ?? process.stdin
  // This keeps the bytes, so that invalid UTF-8 can be rejected with its line.
  input.setEncoding('latin1')

  const commit = (pairs: readonly KeyValue[]) =>
    client.txn((txn) => {
      for (const { key, value: prefixed } of pairs) {
        const expiresAtMs = new DataView(prefixed.buffer, prefixed.byteOffset, prefixed.length).getFloat64(0)
        const value = prefixed.subarray(expiryBytes)
        if (flags.hex) txn.put(key, value)
        else putRecord(txn, key, { value, expiresAtMs: Number.isNaN(expiresAtMs) ? undefined : expiresAtMs })
      }
    })

  const progress = new ProgressLine(process.stderr, systemClock())
  const count = await client
    .import(parseLines(input, flags), { commit, onProgress: ({ count }) => progress.show(`imported ${count} keys`) })
    .finally(() => {
      progress.end()
      input.destroy()
    })
  process.stdout.write(`imported ${count} keys\n`)
}

async function openInput(path: string): Promise<FileHandle> {
  try {
    if ((await stat(path)).isDirectory()) throw new Error('it is a directory')
    return await open(path)
  } catch (cause) {
    throw new CommandError('STRATAKV_VALUE_IO', `cannot read ${path}: ${errorMessage(cause)}`, { cause })
  }
}

async function* parseLines(input: NodeJS.ReadableStream, { hex }: ImportFlags): AsyncGenerator<KeyValue> {
  const format = getDataFormat(hex)
  const utf8 = new TextDecoder('utf-8', { fatal: true })
  let lineNumber = 0
  for await (const bytes of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
    lineNumber++
    let pair: KeyValue
    try {
      const line = utf8.decode(Buffer.from(bytes, 'latin1'))
      if (line.trim() === '') continue
      const row: Row = JSON.parse(line)
      checkArgument('row', row, rowCheck)

      const sources = fieldSources(line)
      const isNotation = typeof row.key === 'string'
      const textOf = (name: 'key' | 'value') =>
        isNotation && typeof row[name] === 'string' ? row[name] : sources.get(name)!
      const key = format.parseKey(textOf('key'))
      if (key.length === 0) throw new Error('the key is empty')
      if (row.isExpired && row.expiresAt === undefined) throw new Error('isExpired needs expiresAt')
      if (row.expiresAt !== undefined && (hex || !isTupleKey(key)))
        throw new Error('only a tuple key can have expiresAt')

      const value = Buffer.concat([new Uint8Array(expiryBytes), format.parseValue(textOf('value'))])
      value.writeDoubleBE(Date.parse(row.expiresAt ?? ''))
      pair = { key, value }
    } catch (cause) {
      throw new CommandError('STRATAKV_IMPORT_LINE', `line ${lineNumber}: ${errorMessage(cause)}`, { cause })
    }
    yield pair
  }
}

/** Returns the text of each field of a valid JSON object. `JSON.parse` rounds numbers, and cannot tell `1.0` from `1`. */
function fieldSources(json: string): Map<string, string> {
  const sources = new Map<string, string>()
  let [depth, nameStart, valueStart] = [0, 0, 0]
  for (const { 0: token, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},:]/gs)) {
    if (depth === 1 && token === ':') valueStart = index + 1
    else if (depth === 1 && (token === ',' || token === '}'))
      sources.set(JSON.parse(json.slice(nameStart, valueStart - 1)), json.slice(valueStart, index).trim())
    if (depth === 0 || (depth === 1 && token === ',')) nameStart = index + 1
    if (token === '[' || token === '{') depth++
    else if (token === ']' || token === '}') depth--
  }
  return sources
}
