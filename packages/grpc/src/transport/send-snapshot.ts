import {
  type Clock,
  type Rpc,
  type RpcStatusError,
  rpcStatus,
  type SnapshotChunks,
  type SnapshotOutcome,
} from '@stratakv/core'
import { type Handshake, handshakeHeaders } from './handshake.ts'
import { endOfSnapshot, snapshotMethod } from './raw-messages.ts'
import type { SnapshotThrottle } from './snapshot-throttle.ts'

/**
 * A transfer without progress for this long is cancelled. Until then it counts against `maxConcurrentSnapshotSends`,
 * and Raft pauses replication to the peer.
 */
const maxStallMs = 600_000

export interface SnapshotToSend {
  readonly address: string
  readonly handshake: Handshake
  readonly header: Uint8Array
  readonly content: SnapshotChunks
  /** Aborted when the transport is closed. */
  readonly signal: AbortSignal
}

/**
 * Sends one snapshot in one call, subject to backpressure and `rateLimiter`. Resolves to `accepted` once the receiver
 * has acknowledged the whole snapshot, and otherwise to the kind of failure.
 */
export function sendSnapshot(
  { rpc, clock }: { readonly rpc: Rpc; readonly clock: Clock },
  rateLimiter: SnapshotThrottle,
  snapshot: SnapshotToSend,
): Promise<SnapshotOutcome> {
  const { address, handshake, header, content, signal } = snapshot
  return new Promise((resolve) => {
    const stream = rpc.stream(address, snapshotMethod, { metadata: handshakeHeaders(handshake) })
    let isFinished = false
    let isAcknowledged = false
    let onDrained = (): void => {}
    const chunks = content.open()[Symbol.asyncIterator]()
    const finish = (outcome: SnapshotOutcome): void => {
      if (isFinished) return
      isFinished = true
      stallTimer.cancel()
      signal.removeEventListener('abort', abort)
      onDrained()
      if (outcome !== 'accepted') stream.cancel()
      // Not awaited: the iterator over the snapshot's content may hang.
      chunks.return?.().catch(() => {})
      resolve(outcome)
    }
    const startStallTimer = () => clock.after(maxStallMs, () => finish('unreachable'))
    let stallTimer = startStallTimer()
    const abort = (): void => finish('closed')
    signal.addEventListener('abort', abort)
    stream.onDrain(() => onDrained())
    stream.onMessage(() => {
      isAcknowledged = true
    })
    stream.onEnd((error) => finish(error === undefined && isAcknowledged ? 'accepted' : outcomeOf(error)))

    const run = async (): Promise<void> => {
      let hasCapacity = stream.write({ message: header })
      for (;;) {
        if (!hasCapacity) {
          await new Promise<void>((resolveDrained) => {
            onDrained = resolveDrained
          })
        }
        if (isFinished) return
        const next = await chunks.next()
        if (isFinished || next.done === true) break
        stallTimer.cancel()
        await rateLimiter.consume(next.value.length)
        if (isFinished) return
        stallTimer = startStallTimer()
        hasCapacity = stream.write({ data: next.value })
      }
      stream.write(endOfSnapshot)
      stream.halfClose()
    }
    if (signal.aborted) abort()
    else run().catch(() => finish('source-failed'))
  })
}

function outcomeOf(error: RpcStatusError | undefined): SnapshotOutcome {
  if (error?.status === rpcStatus.resourceExhausted) return 'busy'
  return error?.status === rpcStatus.failedPrecondition || error?.status === rpcStatus.aborted
    ? 'rejected'
    : 'unreachable'
}
