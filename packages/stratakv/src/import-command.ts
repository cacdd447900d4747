import { open } from 'node:fs/promises'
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
    .addHelpText('after', '\nA key or value that is a JSON string is read like an argument of `stratakv put`.')
    .action((file: string | undefined, flags: ImportFlags) => withErrorReporting(() => importLines(file, flags)))
  return withDataFlags(command)
}

async function importLines(file: string | undefined, flags: ImportFlags): Promise<void> {
  if (flags.raw) throw new CommandError('STRATAKV_FLAG_CONFLICT', 'import supports only transactional keys, not --raw')
  await using handle = file === undefined || file === '-' ? undefined : await open(file)
  await using client = await connectDataClient(flags)
  const input = handle?.createReadStream({ autoClose: false }) ?? process.stdin
  const commit = (pairs: readonly KeyValue[]) =>
    client.txn((txn) => {
      for (const { key, value: prefixed } of pairs) {
        const expiresAtMs = new DataView(prefixed.buffer, prefixed.byteOffset).getFloat64(0)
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

async function* parseLines(input: NodeJS.ReadableStream, { hex }: ImportFlags): AsyncGenerator<KeyValue> {
  const format = getDataFormat(hex)
  const textOf = (field: unknown) => (typeof field === 'string' ? field : JSON.stringify(field, rejectRounded))
  let lineNumber = 0
  for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
    lineNumber++
    if (line.trim() === '') continue
    let pair: KeyValue
    try {
      const row: Row = JSON.parse(line)
      checkArgument('row', row, rowCheck)
      const key = format.parseKey(textOf(row.key))
      if (row.expiresAt !== undefined && (hex || !isTupleKey(key)))
        throw new Error('only a tuple key can have expiresAt')
      const value = Buffer.concat([new Uint8Array(expiryBytes), format.parseValue(textOf(row.value))])
      value.writeDoubleBE(Date.parse(row.expiresAt ?? ''))
      pair = { key, value }
    } catch (cause) {
      throw new CommandError('STRATAKV_IMPORT_LINE', `line ${lineNumber}: ${errorMessage(cause)}`, { cause })
    }
    yield pair
  }
}

/** `JSON.parse` has already rounded such a number. */
function rejectRounded(_name: string, value: unknown): unknown {
  if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value
  throw new Error(`${value} is beyond the exact integers: pass the whole key or value as a string of JSON`)
}
