import { RequestError } from './request-error.ts'

/** @param field the field's name in the .proto file, followed by its value if only that value is unsupported */
export function unsupportedFieldError(field: string, advice: string): RequestError {
  return new RequestError('UNSUPPORTED_FIELD', `${field} is not supported: ${advice}`)
}

/** Maps a protobuf enum value through `supported`. @throws UNSUPPORTED_FIELD if the value is not in `supported` */
export function enumValue<T>(field: string, value: number, supported: Readonly<Partial<Record<number, T>>>): T {
  const found = supported[value]
  if (found !== undefined) return found
  throw unsupportedFieldError(`${field} = ${value}`, `use one of ${Object.keys(supported).join(', ')}`)
}
