import { StrataError } from '@stratakv/core'

/** A flag has an invalid value. */
export class FlagValueError extends StrataError {
  readonly code = 'STRATAKV_FLAG_VALUE'
  readonly flag: string
  readonly actual: string
  constructor(flag: string, actual: string, expected: string) {
    super(`invalid value ${JSON.stringify(actual)} for ${flag}: expected ${expected}`)
    this.flag = flag
    this.actual = actual
  }
}

/** Parses an integer flag within a range. @throws FlagValueError */
export function parseIntegerFlag(flag: string, actual: string, min: number, max: number): number {
  const value = /^\d+$/.test(actual) ? Number(actual) : Number.NaN
  if (!(value >= min && value <= max)) throw new FlagValueError(flag, actual, `an integer from ${min} to ${max}`)
  return value
}

/**
 * Reports a `--data-dir` for an engine that writes nothing to disk. If the engine comes from the configuration file, that
 * is only a warning, because launchers pass the same flags whatever the file says.
 *
 * @throws FlagValueError if `--memory` is given too
 */
export function checkDataDirFlag({ dataDir, memory }: { dataDir?: string; memory?: boolean }, engine: string): void {
  if (dataDir === undefined || engine !== 'memory') return
  if (memory) throw new FlagValueError('--data-dir', dataDir, 'no directory with --memory')
  process.stderr.write(
    `warning: storage.engine is "memory", so nothing is written to ${dataDir} and all data is lost on exit\n`,
  )
}
