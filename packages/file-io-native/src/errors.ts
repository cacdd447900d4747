import { StrataError } from '@stratakv/core'

/** There is no native binary for this platform, or the binary does not support the requested backend. */
export class NativeUnavailableError extends StrataError {
  readonly code = 'NATIVE_IO_UNAVAILABLE'
  /** The requested backend. */
  readonly backend: string
  /** Explains why the backend is not available. */
  readonly reason: string
  constructor(backend: string, reason: string, options?: ErrorOptions) {
    super(`the file system backend ${backend} is not available: ${reason}`, options)
    this.backend = backend
    this.reason = reason
  }
}

/**
 * The Rust code panicked during this call, which is a bug. The process and other calls continue. The effect of the call
 * on the file is unknown.
 */
export class NativePanicError extends StrataError {
  readonly code = 'NATIVE_IO_PANIC'
  readonly path: string
  readonly operation: string
  constructor(path: string, operation: string, panicMessage: string) {
    super(`${operation} of ${path} panicked: ${panicMessage}`)
    this.path = path
    this.operation = operation
  }
}
