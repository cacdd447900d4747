import { parseRepairRule } from '@stratakv/raft-engine/internal'
import {
  applyRepair,
  type LogHole,
  planRepair,
  type RepairAction,
  type RepairPlan,
  type RepairReport,
} from '@stratakv/raft-engine/tools'
import { Command, Option } from 'commander'
import { type LogFlags, logExitCodes, runOnLog, withLogFlags } from './log-command.ts'

interface RepairFlags extends LogFlags {
  readonly rule: readonly string[]
  readonly onCorruption: 'cut' | 'skip'
  readonly apply?: boolean
}

/** Defines `stratakv raft-engine repair PATH`. */
export function repairCommand(): Command {
  return withLogFlags(new Command('repair'))
    .description('Print a plan to repair a corrupted log so that it can be opened. Use --apply to execute it.')
    .option(
      '--rule <rule>',
      "a repair rule, such as 'hole:drop-incoming queue=append regions=1,2'; repeatable, the first matching rule wins",
      (rule, rules: readonly string[]) => [...rules, rule],
      [],
    )
    .addOption(
      new Option(
        '--on-corruption <action>',
        'how to handle a corrupted batch: cut truncates the file there, skip drops only that batch',
      )
        .choices(['cut', 'skip'])
        .default('cut'),
    )
    .option('--apply', 'apply the repairs; the original of each modified file is kept with a .bak suffix')
    .option('--json', 'print the result as one JSON object')
    .addHelpText(
      'after',
      `
A rule is CONDITION:ACTION. Conditions: hole (entries after a gap in the indexes of their region), overlap (entries
that replace others), below-first (entries before the first one of the region), entries (any), compact and clean
(those log commands). Actions: keep, drop-incoming (the new entries), drop-existing (the region's existing entries).
Holes require a rule. Everything else is kept if no rule matches.

Exit codes: 0 repaired, or nothing to repair; 1 repairs are pending or need a rule; 2 the repair failed.
`,
    )
    .action((path: string, flags: RepairFlags) =>
      runOnLog(path, flags, async (deps, options) => {
        const rules = flags.rule.map(parseRepairRule)
        const plan = await planRepair(deps, { ...options, rules, onCorruption: flags.onCorruption })
        const isResolved = plan.unresolved.length === 0
        const report = flags.apply && isResolved ? await applyRepair(deps, plan, options) : undefined
        process.stdout.write(
          flags.json ? `${JSON.stringify({ path, ...plan, ...report })}\n` : formatRepair(plan, report),
        )
        const isDone =
          isResolved && ((plan.files.length === 0 && plan.quarantined.length === 0) || report !== undefined)
        return isDone ? logExitCodes.ok : logExitCodes.findings
      }),
    )
}

/** Formats the plan and its result as human-readable text that ends in a newline. */
function formatRepair({ files, quarantined, unresolved }: RepairPlan, report: RepairReport | undefined): string {
  const lines = [
    ...files.flatMap(({ file, actions }) =>
      actions.map((action) => `${file.path} at ${action.offset}: ${formatAction(action)}`),
    ),
    ...quarantined.map(({ path }) =>
      path.endsWith('/BOUNDS')
        ? `${path}: rename to .bak, because it no longer describes the log`
        : `${path}: rename to .bak to exclude it from the log (a later file is missing, or its sequence number is duplicated)`,
    ),
    ...unresolved.map(formatHole),
    ...(report?.changed ?? []).map(({ path, backup }) => `modified ${path}, original saved as ${backup}`),
    formatSummary(files.length + quarantined.length, unresolved.length, report !== undefined),
  ]
  return `${lines.join('\n')}\n`
}

const actionLabels = {
  empty: 'empty the file',
  cut: 'truncate',
  skip: 'skip',
  'drop-batch': 'drop a batch of',
  'drop-item': 'drop a batch item',
  'drop-existing': 'drop the existing entries',
} as const

function formatAction(action: RepairAction): string {
  const bytes = 'lengthBytes' in action ? ` ${action.lengthBytes} bytes` : ''
  return `${actionLabels[action.kind]}${bytes} (${action.detail})`
}

function formatHole({ regionId, lastGoodIndex, nextIndex, path, offset }: LogHole): string {
  return `${path} at ${offset}: region ${regionId} has a hole between indexes ${lastGoodIndex} and ${nextIndex}: add a rule, such as --rule 'hole:drop-incoming regions=${regionId}'`
}

function formatSummary(fileCount: number, unresolvedCount: number, isApplied: boolean): string {
  if (unresolvedCount > 0) return `${unresolvedCount} hole(s) without a matching rule; nothing was changed`
  if (fileCount === 0) return 'nothing to do'
  return isApplied ? 'done' : `${fileCount} file(s) to modify; run again with --apply`
}
