import { convertLog } from '@stratakv/raft-engine/tools'
import { Command, Option } from 'commander'
import { formatMebibytes, type LogFlags, logExitCodes, pluralize, runOnLog, withLogFlags } from './log-command.ts'

interface ConvertFlags extends LogFlags {
  readonly formatVersion: '1' | '2'
}

/** Defines `stratakv raft-engine convert PATH TARGET`. */
export function convertCommand(): Command {
  return withLogFlags(new Command('convert'))
    .description('Copy a log to another format version, then verify the copy against the original.')
    .argument('<target>', 'target directory, which must not exist; it has a .part suffix until the copy is complete')
    .addOption(
      new Option('--format-version <version>', '1 for TiKV up to 6.1, 2 for later TiKV versions and StrataKV')
        .choices(['1', '2'])
        .makeOptionMandatory(),
    )
    .option('--json', 'print the result as one JSON object')
    .addHelpText(
      'after',
      '\nThe source log is not modified. A corrupted log must be repaired first. Exit codes: 0 success; 2 failure.\n',
    )
    .action((path: string, target: string, flags: ConvertFlags) =>
      runOnLog(path, flags, async (deps, options) => {
        const version = flags.formatVersion === '1' ? 1 : 2
        const report = await convertLog(deps, { ...options, target, version })
        const { fileCount, batchCount, bytes, skippedCount } = report
        const skipped = skippedCount === 0 ? '' : `, ${skippedCount} batch(es) in incomplete atomic groups skipped`
        process.stdout.write(
          flags.json
            ? `${JSON.stringify({ path, target, version, ...report })}\n`
            : `${target}: version ${version}, ${pluralize(fileCount, 'file')}, ${formatMebibytes(bytes)}, ${pluralize(batchCount, 'batch', 'batches')}${skipped}; verified against ${path}\n`,
        )
        return logExitCodes.ok
      }),
    )
}
