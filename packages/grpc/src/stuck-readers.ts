import type { Clock } from '@stratakv/core'
import type { SharedPort } from './shared-port.ts'
import type { UnreadReplies } from './unread-replies.ts'

/** Interval between checks. A connection that blocks others is closed if it reads nothing during one interval. */
const checkIntervalMs = 10_000

/**
 * Closes connections that read none of their responses while other clients are waiting for response memory. A client
 * that is only slow, or that blocks no other client, stays connected.
 *
 * @returns a function that stops the checks
 */
export function closeStuckReaders(
  clock: Clock,
  unread: UnreadReplies,
  port: Pick<SharedPort, 'connectionOf'>,
): () => void {
  /** Bytes sent so far to each connection that was blocking others at the last check, by its `address:port`. */
  let takenBefore = new Map<string, number>()
  const check = () => {
    const taken = new Map<string, number>()
    for (const name of unread.blocking) {
      const socket = port.connectionOf(name)
      if (socket === undefined) continue
      if (takenBefore.get(name) === socket.bytesWritten) socket.destroy()
      else taken.set(name, socket.bytesWritten)
    }
    takenBefore = taken
    timer = clock.after(checkIntervalMs, check)
  }
  let timer = clock.after(checkIntervalMs, check)
  return () => timer.cancel()
}
