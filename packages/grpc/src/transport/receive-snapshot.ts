import { RpcStatusError, type RpcStream, rpcStatus, SnapshotInterruptedError, type StoreId } from '@stratakv/core'
import type { RawSnapshotChunk } from './raw-messages.ts'

/** Number of buffered chunks at which the sender gets backpressure. */
const maxBufferedCount = 4

export interface IncomingSnapshot {
  readonly header: Promise<Uint8Array>
  readonly chunks: AsyncIterable<Uint8Array>
  /** Ends the snapshot as incomplete: `header` rejects, or `chunks` throws, with SnapshotInterruptedError. */
  abort(): void
}

/**
 * Reads a snapshot from a stream of chunks, with backpressure. `chunks` throws SnapshotInterruptedError if the stream ends
 * early.
 */
export function receiveSnapshot(stream: RpcStream<RawSnapshotChunk, Uint8Array>, from: StoreId): IncomingSnapshot {
  const buffer: Uint8Array[] = []
  let endState: 'none' | 'complete' | 'aborted' = 'none'
  let wake = (): void => {}
  let resolveHeader: (header: Uint8Array) => void
  let rejectHeader: (error: Error) => void
  const header = new Promise<Uint8Array>((resolve, reject) => {
    resolveHeader = resolve
    rejectHeader = reject
  })
  header.catch(() => {})
  let hasHeader = false
  const finish = (outcome: 'complete' | 'aborted'): void => {
    if (endState !== 'none') return
    endState = hasHeader ? outcome : 'aborted'
    if (!hasHeader) rejectHeader(new SnapshotInterruptedError(from))
    wake()
  }
  stream.onMessage(({ message, data }) => {
    if (message !== undefined) {
      if (hasHeader) {
        stream.fail(new RpcStatusError(rpcStatus.aborted, 'duplicate snapshot header'))
        finish('aborted')
        return
      }
      hasHeader = true
      resolveHeader(message)
    }
    if (data !== undefined) buffer.push(data)
    if (message === undefined && data === undefined) finish('complete')
    if (buffer.length >= maxBufferedCount) stream.pause()
    wake()
  })
  stream.onHalfClose(() => finish('aborted'))
  stream.signal.addEventListener('abort', () => finish('aborted'))

  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const next = buffer.shift()
      if (next !== undefined) {
        if (buffer.length < maxBufferedCount) stream.resume()
        yield next
      } else if (endState === 'complete') return
      else if (endState === 'aborted') throw new SnapshotInterruptedError(from)
      else {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
    }
  }
  return { header, chunks: chunks(), abort: () => finish('aborted') }
}
