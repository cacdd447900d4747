import {
  applyRepair,
  type LogHole,
  parseRepairRule,
  planRepair,
  type RepairAction,
  type RepairPlan,
  type RepairReport,
} from '@stratakv/raft-engine/tools'
import { Command, Option } from 'commander'
import { type LogFlags, logExitCodes, runOnLog, withLogFlags } from './log-command.ts'

interface RepairFlags extends LogFlags {
  readonly rule: readonly string[]
  readonly damage: 'cut' | 'skip'
  readonly apply?: boolean
}

/** `stratakv raft-engine repair PATH`. */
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
        '--damage <way>',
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
A rule is CASE:VERDICT. Cases: hole (entries after a gap in the indexes of their region), overlap (entries that replace others), below-first
(entries before the first one of the region), entries (any), compact, clean. Verdicts: keep, drop-incoming (the new entries), drop-existing
(the entries that the region had before). Holes need a rule. Everything else is kept if no rule fits.

Exit code: 0 nothing to do, or done; 1 there are repairs to make or to decide about; 2 the repair failed.
`,
    )
    .action((path: string, flags: RepairFlags) =>
      runOnLog(path, flags, async (deps, options) => {
        const rules = flags.rule.map(parseRepairRule)
        const plan = await planRepair(deps, { ...options, rules, damage: flags.damage })
        const isResolved = plan.unresolved.length === 0
        const report = flags.apply && isResolved ? await applyRepair(deps, plan, options) : undefined
        process.stdout.write(
          flags.json ? `${JSON.stringify({ path, ...plan, ...report })}\n` : repairText(plan, report),
        )
        const isDone = isResolved && ((plan.files.length === 0 && plan.setAside.length === 0) || report !== undefined)
        return isDone ? logExitCodes.fine : logExitCodes.findings
      }),
    )
}

/** Formats the plan and its result as human-readable text that ends in a newline. */
export function repairText({ files, setAside, unresolved }: RepairPlan, report: RepairReport | undefined): string {
  const lines = [
    ...files.flatMap(({ file, actions }) =>
      actions.map((action) => `${file.path} at ${action.offset}: ${actionText(action)}`),
    ),
    ...setAside.map(({ path }) => `${path}: rename the file (the next file is missing, or its sequence number is duplicated)`),
    ...unresolved.map(holeText),
    ...(report?.changed ?? []).map(({ path, backup }) => `modified ${path}, original saved as ${backup}`),
    summaryOf(files.length + setAside.length, unresolved.length, report !== undefined),
  ]
  return `${lines.join('\n')}\n`
}

const actionWords = {
  empty: 'empty the file',
  cut: 'truncate',
  skip: 'skip',
  'drop-batch': 'drop the batch of',
  'drop-item': 'drop',
  'drop-existing': 'drop the existing entries',
} as const

function actionText(action: RepairAction): string {
  const bytes = 'lengthBytes' in action ? ` ${action.lengthBytes} bytes` : ''
  return `${actionWords[action.kind]}${bytes} (${action.detail})`
}

function holeText({ regionId, lastGoodIndex, nextIndex, path, offset }: LogHole): string {
  return `${path} at ${offset}: region ${regionId} has a hole between indexes ${lastGoodIndex} and ${nextIndex}: add a rule, such as --rule 'hole:drop-incoming regions=${regionId}'`
}

function summaryOf(fileCount: number, unresolvedCount: number, isApplied: boolean): string {
  if (unresolvedCount > 0) return `${unresolvedCount} unresolved; nothing was changed`
  if (fileCount === 0) return 'nothing to do'
  return isApplied ? 'done' : `${fileCount} to change; run again with --apply`
}
