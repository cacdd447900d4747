/**
 * Base class of all errors that StrataKV throws deliberately. Subclasses have a literal `code` and fields with the
 * details. Branch on the class or the code, never on the message.
 */
export abstract class StrataError extends Error {
  /**
   * A stable identifier, prefixed with the error's area, e.g. `FS_NOT_FOUND`. Errors that have a TiKV error code use
   * that code.
   */
  abstract readonly code: string

  constructor(message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = new.target.name
  }
}

/** An invariant does not hold. This is a bug in StrataKV, never the caller's fault. */
export class AssertionError extends StrataError {
  readonly code = 'CORE_ASSERTION'
}

/** The object has already been closed or released. */
export class ClosedError extends StrataError {
  readonly code = 'CORE_CLOSED'
  /** What was closed, e.g. `engine snapshot`. */
  readonly what: string

  constructor(what: string) {
    super(`${what} is closed`)
    this.what = what
  }
}
