import type { RegionId } from '@stratakv/core'
import { type DumpRecord, dumpLog } from '@stratakv/raft-engine/tools'
import { Command } from 'commander'
import { flagValueError } from '../flag-value.ts'
import { BufferedOutput } from './buffered-output.ts'
import { type LogFlags, logExitCodes, pluralize, runOnLog, toLowerHex, withLogFlags } from './log-command.ts'

interface DumpFlags extends LogFlags {
  readonly regions?: string
  readonly payloads?: boolean
}

/** Defines `stratakv raft-engine dump PATH`. */
export function dumpCommand(): Command {
  return withLogFlags(new Command('dump'))
    .description('Print every record of a log in recovery order. Read-only.')
    .option('--regions <ids>', 'only these regions, such as 1,2,3')
    .option('--payloads', 'include entry payloads, in hex')
    .option('--json', 'print one JSON object per line, with bytes in hex')
    .addHelpText(
      'after',
      '\nExit codes: 0 success; 1 part of the log is unreadable (see the output); 2 nothing could be printed.\n',
    )
    .action((path: string, flags: DumpFlags) =>
      runOnLog(path, flags, async (deps, options) => {
        const output = new BufferedOutput(process.stdout)
        const regions = flags.regions === undefined ? undefined : parseRegionIds(flags.regions)
        let exitCode: number = logExitCodes.ok
        // The printed records already show progress.
        const { onProgress: _, ...withoutProgress } = options
        const dump = dumpLog(deps, {
          ...withoutProgress,
          payloads: flags.payloads ?? false,
          ...(regions === undefined ? {} : { regions }),
        })

        for await (const record of dump) {
          if (record.type === 'corruption') exitCode = logExitCodes.findings
          await output.write(`${flags.json ? JSON.stringify(record, bytesToHexReplacer) : formatDumpRecord(record)}\n`)
          if (output.isClosed) break
        }
        await output.flush()
        return exitCode
      }),
    )
}

/** @throws STRATAKV_FLAG_VALUE */
function parseRegionIds(text: string): RegionId[] {
  const ids = text.split(',').map((id) => (/^\d{1,16}$/.test(id) ? Number(id) : Number.NaN))
  if (!ids.every(Number.isSafeInteger)) throw flagValueError('--regions', text, 'region IDs such as 1,2,3')
  return ids
}

function bytesToHexReplacer(_: string, value: unknown): unknown {
  return value instanceof Uint8Array ? toLowerHex(value) : value
}

/** Formats one record as one line. */
function formatDumpRecord(record: DumpRecord): string {
  if (record.type === 'file') {
    const { path, queue, seq, version, sizeBytes } = record
    return `${path}: ${queue} file ${seq}, version ${version}, ${pluralize(sizeBytes, 'byte')}`
  }
  return `  ${String(record.offset).padStart(10)}  ${formatItem(record)}`
}

function formatItem(record: Exclude<DumpRecord, { type: 'file' }>): string {
  switch (record.type) {
    case 'entries': {
      const { regionId, firstIndex, count, bytes, compression, payloads = [] } = record
      const compressionSuffix = compression === 'none' ? '' : `, ${compression}`
      const indexRange = count === 1 ? `entry ${firstIndex}` : `entries ${firstIndex} to ${firstIndex + count - 1}`
      const hex = payloads.map((payload) => ` ${toLowerHex(payload)}`).join('')
      return `region ${regionId}: ${indexRange}, ${pluralize(bytes, 'byte')}${compressionSuffix}${hex}`
    }
    case 'clean':
      return `region ${record.regionId}: clean`
    case 'compact':
      return `region ${record.regionId}: compact to ${record.index}`
    case 'put':
      return `region ${record.regionId}: put ${toLowerHex(record.key)} = ${toLowerHex(record.value)}`
    case 'delete':
      return `region ${record.regionId}: delete ${toLowerHex(record.key)}`
    case 'atomic-group':
      return `atomic group ${record.groupId}: ${record.part}`
    case 'corruption':
      return `CORRUPTION ${record.errorKind}: ${record.detail}`
  }
}
