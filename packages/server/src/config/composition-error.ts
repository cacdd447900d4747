import { StrataError } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'

/** The parts, modules and config of a node are incompatible, or one of them failed to start or stop. */
export class CompositionError extends StrataError {
  readonly code = 'SERVER_COMPOSITION'
  /** What is at fault, such as `part engine` or `module audit-log`. */
  readonly component: string
  constructor(component: string, reason: string, options?: ErrorOptions) {
    super(`${component}: ${reason}`, options)
    this.component = component
  }
}

/** Runs code of a part or module. Typed errors pass through, and any other error is attributed to `component`. */
export async function runComponent<T>(component: string, run: () => T | Promise<T>): Promise<T> {
  try {
    return await run()
  } catch (cause) {
    if (cause instanceof StrataError) throw cause
    throw new CompositionError(component, `failed to start: ${errorMessage(cause)}`, {
      cause,
    })
  }
}
