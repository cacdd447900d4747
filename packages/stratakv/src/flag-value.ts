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

/** @throws FlagValueError if `--data-dir` is given for an engine that writes nothing to disk */
export function checkDataDirFlag(dataDir: string | undefined, engine: string): void {
  if (dataDir !== undefined && engine === 'memory')
    throw new FlagValueError('--data-dir', dataDir, 'no directory with --memory or storage.engine = "memory"')
}
