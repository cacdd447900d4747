import { checkLog, type LogCheckReport } from '@stratakv/raft-engine/tools'
import { Command } from 'commander'
import { formatMebibytes, type LogFlags, logExitCodes, pluralize, runOnLog, withLogFlags } from './log-command.ts'

/** Defines `stratakv raft-engine check PATH`. */
export function checkCommand(): Command {
  return withLogFlags(new Command('check'))
    .description('Check a log for corruption. Read-only.')
    .option('--json', 'print the result as one JSON object')
    .addHelpText(
      'after',
      '\nExit codes: 0 the log is intact (info findings are normal after a crash); 1 errors or warnings found; 2 the log could\nnot be checked.\n',
    )
    .action((path: string, flags: LogFlags) =>
      runOnLog(path, flags, async (deps, options) => {
        const report = await checkLog(deps, options)
        process.stdout.write(flags.json ? `${JSON.stringify({ path, ...report })}\n` : formatCheckReport(report))
        const isIntact = report.findings.every(({ severity }) => severity === 'info')
        return isIntact ? logExitCodes.ok : logExitCodes.findings
      }),
    )
}

/** Formats the report as human-readable text that ends in a newline. */
function formatCheckReport({
  fileCount,
  totalBytes,
  batchCount,
  entryCount,
  regionCount,
  findings,
  holes,
}: LogCheckReport): string {
  const countBySeverity = (targetSeverity: string) =>
    findings.filter(({ severity }) => severity === targetSeverity).length
  const [errors, warnings] = [countBySeverity('error'), countBySeverity('warning')]
  const lines = [
    `${pluralize(fileCount, 'file')}, ${formatMebibytes(totalBytes)}, ${pluralize(batchCount, 'batch', 'batches')}, ${pluralize(entryCount, 'entry', 'entries')}, ${pluralize(regionCount, 'region')}`,
    ...findings.map(
      ({ severity, code, path, offset, detail }) => `${severity}: ${code} ${path} at ${offset}: ${detail}`,
    ),
    ...holes.map(({ regionId, lastGoodIndex }) => `region ${regionId}: log is valid up to index ${lastGoodIndex}`),
    errors + warnings === 0 ? 'ok' : `${pluralize(errors, 'error')}, ${pluralize(warnings, 'warning')}`,
  ]
  return `${lines.join('\n')}\n`
}
