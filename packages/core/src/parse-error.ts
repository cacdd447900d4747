import { CodedError } from './errors.ts'

/** A text or a message cannot be parsed. */
export class ParseError extends CodedError<
  /** The input is not a valid hex string. */
  | 'CORE_INVALID_HEX'
  /** A string contains an unknown backslash escape. */
  | 'CORE_INVALID_ESCAPE'
  /** A message has more fields than its {@link FieldBudget} allows. Not retryable. */
  | 'TOO_MANY_FIELDS'
> {}
