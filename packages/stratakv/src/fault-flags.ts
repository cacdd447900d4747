import type { FaultOptions } from '@stratakv/fault-injection'
import { type Command, Option } from 'commander'
import { parseIntegerFlag } from './flag-value.ts'

export interface FaultFlags {
  readonly faults?: boolean
  readonly faultSeed?: string
  readonly fault: readonly string[]
  readonly faultsExposed?: boolean
}

/** Adds the fault injection flags. @param isHidden hides them from the help */
export function addFaultFlags(command: Command, isHidden = false): Command {
  const flags = [
    new Option('--faults', "enable fault injection over HTTP, at /faults on each store's status port"),
    new Option('--fault <rule>', 'an initial fault rule, such as "KvPrewrite: ServerIsBusy 10%"; repeatable')
      .argParser((value, previous: readonly string[]) => [...previous, value])
      .default([]),
    new Option('--fault-seed <number>', 'random seed; the same seed injects the same faults (default: random)'),
    new Option(
      '--faults-exposed',
      'allow fault injection on a node that is reachable from other machines (unsafe: any client can inject faults)',
    ),
  ]
  for (const flag of flags) command.addOption(flag.hideHelp(isHidden))
  return command
}

/** Returns `undefined` if fault injection is disabled. @throws STRATAKV_FLAG_VALUE */
export function parseFaultFlags({ faults, fault, faultSeed, faultsExposed }: FaultFlags): FaultOptions | undefined {
  if (!faults && fault.length === 0) return undefined
  const seed =
    faultSeed === undefined ? {} : { seed: parseIntegerFlag('--fault-seed', faultSeed, 0, Number.MAX_SAFE_INTEGER) }
  return { ...seed, exposed: faultsExposed ?? false, rules: fault }
}

/** Returns the flags that pass the same fault settings to another process. */
export function toFaultArguments(options: FaultOptions | undefined): string[] {
  if (options === undefined) return []
  return [
    '--faults',
    ...(options.exposed ? ['--faults-exposed'] : []),
    ...(options.seed === undefined ? [] : ['--fault-seed', `${options.seed}`]),
    ...(options.rules ?? []).flatMap((rule) => ['--fault', String(rule)]),
  ]
}
