import { type Command, Option } from 'commander'
import { CommandError } from './command-error.ts'

export function flagValueError(flag: string, actual: string, expected: string): CommandError {
  return new CommandError(
    'STRATAKV_FLAG_VALUE',
    `invalid value ${JSON.stringify(actual)} for ${flag}: expected ${expected}`,
  )
}

/** Parses an integer flag within a range. @throws STRATAKV_FLAG_VALUE */
export function parseIntegerFlag(flag: string, actual: string, min: number, max: number): number {
  const value = /^\d+$/.test(actual) ? Number(actual) : Number.NaN
  if (!(value >= min && value <= max)) throw flagValueError(flag, actual, `an integer from ${min} to ${max}`)
  return value
}

/**
 * Reports a `--data-dir` for an engine that writes nothing to disk. If the engine comes from the configuration file, that
 * is only a warning, because launchers pass the same flags whatever the file says.
 *
 * @throws STRATAKV_FLAG_VALUE if `--memory` is given too
 */
export function checkDataDirFlag({ dataDir, memory }: { dataDir?: string; memory?: boolean }, engine: string): void {
  if (dataDir === undefined || engine !== 'memory') return
  if (memory) throw flagValueError('--data-dir', dataDir, 'no directory with --memory')
  process.stderr.write(
    `warning: storage.engine is "memory", so nothing is written to ${dataDir} and all data is lost on exit\n`,
  )
}

/** Parses `--labels zone=a,host=b`. The configuration validates the names and values. @throws STRATAKV_FLAG_VALUE */
export function parseLabelsFlag(text: string): Record<string, string> {
  const labels = text === '' ? [] : text.split(',').map((label) => label.split('='))
  if (labels.some((parts) => parts.length !== 2) || new Set(labels.map(([name]) => name)).size < labels.length)
    throw flagValueError('--labels', text, 'a list such as zone=a,host=b, with each name once')
  return Object.fromEntries(labels)
}

/** Rejects `--metrics-addr`, the address of a Prometheus Pushgateway. @throws STRATAKV_FLAG_VALUE */
export function checkMetricsAddrFlag({ metricsAddr }: { readonly metricsAddr?: string }): void {
  if (metricsAddr)
    throw flagValueError('--metrics-addr', metricsAddr, 'no such flag: metrics are not pushed, so scrape /metrics')
}

/** The argument parser of a flag that takes a comma-separated list, and may be repeated. */
export function appendToList(value: string, previous: string | undefined): string {
  return previous ? `${previous},${value}` : value
}

/** Adds hidden alternative spellings of flags that take a value, such as `{ pd: 'pd-endpoints' }`. */
export function addFlagAliases(command: Command, flagByAlias: Readonly<Record<string, string>>): Command {
  for (const [alias, flag] of Object.entries(flagByAlias)) {
    const attribute = new Option(`--${flag}`).attributeName()
    const option = new Option(`--${alias} <value>`).hideHelp().conflicts(attribute)
    const { parseArg } = command.options.find(({ long }) => long === `--${flag}`)!
    command.addOption(parseArg === undefined ? option : option.argParser(parseArg))
    command.hook('preAction', () => {
      const value = command.getOptionValue(new Option(`--${alias}`).attributeName())
      if (value !== undefined) command.setOptionValue(attribute, value)
    })
  }
  return command
}

/** Applies to the flags that `command` has so far. Commander would keep only the last value of a repeated flag. */
export function rejectRepeatedFlags(command: Command): Command {
  for (const option of command.options.filter(({ required }) => required)) {
    let count = 0
    command.on(
      `option:${option.name()}`,
      () => ++count > 1 && command.error(`error: ${option.long} can be given only once`),
    )
  }
  return command
}
