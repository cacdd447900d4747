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
    this.name = sourceName(new.target)
  }

  /**
   * Makes `instanceof` also recognize errors from another copy of the packages, as when a plugin imports its own copy
   * instead of the one bundled into the `stratakv` command. Such an error is matched by name: the class and all its
   * base classes must have the same names in both copies.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (!isError(value)) return false
    // biome-ignore lint/complexity/noThisInStatic: `this` is the subclass on the right of `instanceof`
    const { prototype } = this
    if (inherits(value, StrataError.prototype)) return inherits(value, prototype)
    const classes = classPath(value)
    return classes.includes('/StrataError/') && classes.startsWith(classPath(prototype))
  }
}

/** Like `instanceof Error`, but also true for an error of another realm, as those of Node's modules are under Jest. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || Object.prototype.toString.call(value) === '[object Error]'
}

/** The message of an error, or the text of any other thrown value. */
export function errorMessage(thrown: unknown): string {
  try {
    return String(isError(thrown) ? thrown.message : thrown)
  } catch {
    // For example an object without a prototype.
    return Object.prototype.toString.call(thrown)
  }
}

function inherits(value: object, prototype: object): boolean {
  return Object.prototype.isPrototypeOf.call(prototype, value)
}

/** The name of a class in its source file. Bundlers turn `X` into `_X` or `X2` to keep names unique. */
function sourceName({ name }: { readonly name: string }): string {
  return name.replace(/^_|(?<=Error)\$?\d+$/g, '')
}

/** The class names in an object's prototype chain, such as `Object/Error/StrataError/ClosedError/`. */
function classPath(object: object | null): string {
  if (object === null) return ''
  const name = Object.hasOwn(object, 'constructor') ? `${sourceName(object.constructor)}/` : ''
  return classPath(Object.getPrototypeOf(object)) + name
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

/** Base class for the errors of an area, which differ only in their code and message. */
export abstract class CodedError<Code extends string> extends StrataError {
  readonly code: Code

  constructor(code: Code, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
