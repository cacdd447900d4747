import type { OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { setImmediate } from '@stratakv/core/internal'
import { type CallOutcome, toTrailers } from './call-status.ts'
import { acceptedEncodings } from './message-compression.ts'

export const responseHeaders: OutgoingHttpHeaders = {
  ':status': 200,
  'content-type': 'application/grpc',
  'grpc-accept-encoding': acceptedEncodings,
}

/** Ends a call that has sent nothing, with a single HEADERS frame ("Trailers-Only"). */
export function respondWithStatus(stream: ServerHttp2Stream, outcome: CallOutcome, httpStatus = 200): void {
  stream.respond({ ...responseHeaders, ':status': httpStatus, ...toTrailers(outcome) }, { endStream: true })
  // Discard anything that the client still sends.
  stream.resume()
  resetAfterResponse(stream)
}

/** Ends a call after its messages. Call it when the stream emits `wantTrailers`. */
export function sendStatus(stream: ServerHttp2Stream, outcome: CallOutcome): void {
  stream.sendTrailers(toTrailers(outcome))
  resetAfterResponse(stream)
}

/**
 * Closes a stream whose response is complete but whose request is not, with RST_STREAM(NO_ERROR) (RFC 9113, section
 * 8.1). grpc-go does the same, and client-rust notices the end of its Tso stream in no other way.
 *
 * The reset cannot overtake the response: Node asks for trailers only after the last DATA frame, HEADERS frames are not
 * flow-controlled, and Node writes all queued frames before it submits a reset.
 */
function resetAfterResponse(stream: ServerHttp2Stream): void {
  if (stream.readableEnded) return
  // `sendTrailers` queues the trailers in an immediate of its own, which runs before this one.
  setImmediate(() => {
    if (!stream.destroyed && stream.state.remoteClose !== 1) stream.close()
  })
}
