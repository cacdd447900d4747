import { type DoctorReport, type Finding, inspectDataDirectory } from '@stratakv/admin'
import { StrataError, systemClock } from '@stratakv/core'
import { configSchema } from '@stratakv/server'
import { Command } from 'commander'
import { ProgressLine } from './progress-line.ts'
import { listExtraStores } from './supervisor/machine-directory.ts'
import { storeDirectory } from './supervisor/store-configs.ts'

interface DoctorFlags {
  readonly dataDir?: string
  readonly repair?: boolean
  readonly json?: boolean
  readonly scratch?: string
}

/** Exit codes. Scripts depend on them, so they must not change. */
const doctorExitCodes = { healthy: 0, findings: 1, failed: 2 } as const

/** `stratakv doctor` examines the data directory of a node that is not running. */
export function doctorCommand(): Command {
  return new Command('doctor')
    .description('Check the data directory of a stopped node, and optionally repair it.')
    .option('-s, --data-dir <dir>', 'the data directory (default: ./stratakv-data)')
    .option('--repair', 'back up the affected files, repair them, and check the directory again')
    .option('--json', 'print the result as one JSON object')
    .option('--scratch <dir>', 'directory for temporary copies of the logs (default: the system temporary directory)')
    .addHelpText(
      'after',
      '\nExit codes: 0 healthy; 1 warnings or errors found; 2 the directory cannot be checked (in use, written by a newer\nversion, not a data directory, or unreadable). Nothing is modified without --repair.\n',
    )
    .action(runDoctor)
}

async function runDoctor(flags: DoctorFlags): Promise<void> {
  const directory = flags.dataDir ?? configSchema().complete()['storage.data-dir']
  const progressLine = new ProgressLine(process.stderr, systemClock())
  try {
    const report = await inspectDataDirectory(directory, {
      repair: flags.repair,
      tempDirectory: flags.scratch,
      onProgress: ({ phase, done, total }) =>
        progressLine.show(
          phase === 'records'
            ? `records: ${done} checked`
            : `files: ${total === 0 ? 100 : Math.floor((100 * done) / total!)}% checked`,
        ),
    })
    progressLine.end()
    process.stdout.write(flags.json ? `${formatDoctorJson(report)}\n` : formatDoctorReport(report))
    for (const number of await listExtraStores(directory))
      process.stderr.write(`note: another store was not checked; use --data-dir ${storeDirectory(directory, number)}\n`)
    const isHealthy = report.findings.every(({ severity }) => severity === 'info')
    process.exitCode = isHealthy ? doctorExitCodes.healthy : doctorExitCodes.findings
  } catch (error) {
    progressLine.end()
    if (flags.json) {
      const [code, message] = error instanceof StrataError ? [error.code, error.message] : ['UNEXPECTED', String(error)]
      process.stdout.write(`${JSON.stringify({ directory, error: { code, message } })}\n`)
    }
    const text = error instanceof StrataError ? error.message : error instanceof Error ? error.stack : String(error)
    process.stderr.write(`error: ${text}\n`)
    process.exitCode = doctorExitCodes.failed
  }
}

/** Formats the report as JSON. 64-bit IDs become decimal strings. */
function formatDoctorJson(report: DoctorReport): string {
  return JSON.stringify(report, (_, value) => (typeof value === 'bigint' ? value.toString() : value))
}

/** Formats the report as human-readable text that ends in a newline. */
function formatDoctorReport({ directory, findings, repairs, facts }: DoctorReport): string {
  const { records, clusterIds } = facts
  const lines = [
    `${directory}`,
    `  format    ${facts.format ?? 'unknown'}${facts.lastOpenedBy === undefined ? '' : `, last opened by ${facts.lastOpenedBy}`}`,
    `  cluster   ${clusterIds.kv ?? clusterIds.pd ?? clusterIds.marker ?? 'unknown'}`,
    `  store     ${facts.storeId ?? 'unknown'}, ${facts.regionCount ?? 'unknown'} regions`,
    `  records   ${records === undefined ? 'not checked' : `${records.locks} locks, ${records.writes} write records, ${records.values} values`}`,
    '',
    ...repairs.map((repair) => `repaired: ${repair}`),
    ...findings.flatMap(formatFinding),
    formatSummary(findings),
  ]
  return `${lines.join('\n')}\n`
}

function formatFinding({ severity, code, location, detail, advice }: Finding): string[] {
  return [`${severity}: ${code} ${location}`, `  ${detail}`, `  advice: ${advice}`, '']
}

function formatSummary(findings: readonly Finding[]): string {
  const count = (severity: Finding['severity']) => findings.filter((finding) => finding.severity === severity).length
  const [errors, warnings] = [count('error'), count('warning')]
  const unchecked = findings.filter(({ code }) => code === 'NOT_CHECKED').map(({ location }) => location)
  const counts = `${errors} errors, ${warnings} warnings`
  if (unchecked.length > 0) return `${counts}; not checked: ${unchecked.join(', ')}`
  return errors + warnings === 0 ? 'healthy' : counts
}
