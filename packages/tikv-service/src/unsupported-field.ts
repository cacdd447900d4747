import { StrataError } from '@stratakv/core'

/** A request uses an unimplemented field or enum value that cannot safely be ignored. The request was not executed. */
export class UnsupportedFieldError extends StrataError {
  readonly code = 'UNSUPPORTED_FIELD'

  /** @param field the field's name in the .proto file, followed by its value if only that value is unsupported */
  constructor(field: string, advice: string) {
    super(`${field} is not supported: ${advice}`)
  }
}

/** Maps a protobuf enum value through `supported`. @throws UnsupportedFieldError if the value is not in `supported` */
export function enumValue<T>(field: string, value: number, supported: Readonly<Partial<Record<number, T>>>): T {
  const found = supported[value]
  if (found !== undefined) return found
  throw new UnsupportedFieldError(`${field} = ${value}`, `use one of ${Object.keys(supported).join(', ')}`)
}
