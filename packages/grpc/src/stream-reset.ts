import type { ServerHttp2Stream } from 'node:http2'
import { setImmediate } from '@stratakv/core/internal'

/**
 * Closes a stream whose response is complete but whose request is not, with RST_STREAM(NO_ERROR) (RFC 9113, section
 * 8.1). grpc-go does the same, and client-rust notices the end of its Tso stream in no other way.
 *
 * Call it right after `sendTrailers`, or after `respond` with `endStream`. The reset cannot overtake the response: Node
 * asks for trailers only after the last DATA frame, HEADERS frames are not flow-controlled, and Node writes all queued
 * frames before it submits a reset.
 */
export function resetAfterResponse(stream: ServerHttp2Stream): void {
  if (stream.readableEnded) return
  // `sendTrailers` queues the trailers in an immediate of its own, which runs before this one.
  setImmediate(() => {
    if (!stream.destroyed && stream.state.remoteClose !== 1) stream.close()
  })
}
