import type { Clock } from '@stratakv/core'
import type { SharedPort } from './shared-port.ts'
import type { UnreadResponses } from './unread-responses.ts'

/**
 * Interval between checks. A connection in `UnreadResponses.blockingConnections` is closed if its client reads nothing
 * during one interval.
 */
const checkIntervalMs = 10_000

/**
 * Closes connections whose clients read none of their responses while the memory quota for responses is under pressure.
 * A client that is only slow stays connected.
 *
 * @returns a function that stops the checks
 */
export function closeStuckReaders(
  clock: Clock,
  unread: UnreadResponses,
  port: Pick<SharedPort, 'connectionOf'>,
): () => void {
  /** Bytes sent so far to each connection that was over its limit at the last check, by `address:port`. */
  let previousBytesWritten = new Map<string, number>()
  const check = () => {
    const bytesWritten = new Map<string, number>()
    for (const clientAddress of unread.blockingConnections) {
      const socket = port.connectionOf(clientAddress)
      if (socket === undefined) continue
      if (previousBytesWritten.get(clientAddress) === socket.bytesWritten) socket.destroy()
      else bytesWritten.set(clientAddress, socket.bytesWritten)
    }
    previousBytesWritten = bytesWritten
    timer = clock.after(checkIntervalMs, check)
  }
  let timer = clock.after(checkIntervalMs, check)
  return () => timer.cancel()
}
