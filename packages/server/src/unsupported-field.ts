import { StrataError } from '@stratakv/core'

/** A request sets a field, or an enum value, that would change its meaning and is not implemented. The request has had no effect. */
export class UnsupportedFieldError extends StrataError {
  readonly code = 'UNSUPPORTED_FIELD'

  /** @param field its name in the .proto file, with the value if other values are supported */
  constructor(field: string, advice: string) {
    super(`${field} is not supported: ${advice}`)
  }
}

/** Translates the value of an enum field. @throws UnsupportedFieldError for a value that `supported` does not have */
export function enumValue<T>(field: string, value: number, supported: Readonly<Partial<Record<number, T>>>): T {
  const found = supported[value]
  if (found !== undefined) return found
  throw new UnsupportedFieldError(`${field} = ${value}`, `use one of ${Object.keys(supported).join(', ')}`)
}
