import { createInterface } from 'node:readline/promises'
import { type Command, Option } from 'commander'
import { CommandError } from '../command-error.ts'

/** The flags that {@link withConfirmationFlags} adds. */
export interface ConfirmationFlags {
  readonly dryRun?: boolean
  readonly yes?: boolean
}

/** What a recovery command is about to do. Each item is a sentence. */
export interface RecoveryPlan {
  readonly changes: readonly string[]
  readonly losses: readonly string[]
  readonly warnings?: readonly string[]
}

export function withConfirmationFlags(command: Command): Command {
  return command
    .addOption(new Option('--dry-run', 'print what would change and what may be lost, and stop').conflicts('yes'))
    .option('--yes', 'go ahead without asking')
}

/**
 * Prints the plan, and resolves to true if it is to be carried out: with `--yes`, or if the user types `yes` at a
 * terminal. Resolves to false with `--dry-run`.
 *
 * @throws a StrataError if the plan is not confirmed, so that a script does not take that for success
 */
export async function confirmPlan(
  flags: ConfirmationFlags,
  plan: RecoveryPlan,
  output: NodeJS.WritableStream = process.stdout,
): Promise<boolean> {
  const section = (title: string, items: readonly string[] = []) =>
    items.length === 0 ? '' : `${title}:\n${items.map((item) => `  - ${item}\n`).join('')}\n`
  output.write(
    section('What will change', plan.changes) +
      section('What may be lost', plan.losses.length === 0 ? ['Nothing.'] : plan.losses) +
      section('Warnings', plan.warnings),
  )
  if (flags.dryRun) output.write('This was a dry run: nothing was changed.\n')
  if (flags.dryRun || flags.yes) return !flags.dryRun
  if (!process.stdin.isTTY)
    throw new CommandError('STRATAKV_NOT_CONFIRMED', 'nothing was changed: pass --yes to go ahead')
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')))
  const answer = await Promise.race([terminal.question('Type "yes" to go ahead: ').catch(() => ''), closed])
  terminal.close()
  if (answer.trim() !== 'yes') throw new CommandError('STRATAKV_NOT_CONFIRMED', 'not confirmed: nothing was changed')
  return true
}
