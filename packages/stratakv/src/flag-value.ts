import { StrataError } from '@stratakv/core'

/** A flag has an invalid value. */
export class FlagValueError extends StrataError {
  readonly code = 'STRATAKV_FLAG_VALUE'
  readonly flag: string
  readonly got: string
  constructor(flag: string, got: string, expected: string) {
    super(`invalid value ${JSON.stringify(got)} for ${flag}: expected ${expected}`)
    this.flag = flag
    this.got = got
  }
}

/** Parses an integer flag within a range. @throws FlagValueError */
export function parseIntegerFlag(flag: string, got: string, min: number, max: number): number {
  const value = /^\d+$/.test(got) ? Number(got) : Number.NaN
  if (!(value >= min && value <= max)) throw new FlagValueError(flag, got, `an integer from ${min} to ${max}`)
  return value
}
