/*
 * TiKV's protocol has no field that marks a request as rejected, so the mark is the end of the error text. Other clients
 * show that text, and ours turns it into a typed error.
 */
const rejectionPattern = /^(.*) \(rejected by module (.+); this request wrote nothing\)$/s

/** A module's refusal of a request, which has written nothing. */
export interface Rejection {
  readonly module: string
  readonly reason: string
}

/** Returns the error text that carries a rejection to the client. */
export function formatRejection({ module, reason }: Rejection): string {
  return `${reason} (rejected by module ${module}; this request wrote nothing)`
}

/** Returns `undefined` if an error text is not that of a rejection. */
export function parseRejection(text: string): Rejection | undefined {
  const [, reason, module] = rejectionPattern.exec(text) ?? []
  return reason === undefined || module === undefined ? undefined : { module, reason }
}
