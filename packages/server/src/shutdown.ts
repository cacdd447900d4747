/** One step of closing a node: it releases one resource. */
export type ShutdownStep = () => Promise<void>

/**
 * Runs all steps in order, one at a time. Later steps run even when an earlier one fails, because they release locks
 * and sockets.
 *
 * @throws the error of the first step that failed, after the last step has run
 */
export async function shutDown(steps: readonly ShutdownStep[]): Promise<void> {
  const failures: unknown[] = []
  for (const step of steps) {
    try {
      await step()
    } catch (error) {
      failures.push(error)
    }
  }
  if (failures.length > 0) throw failures[0]
}
