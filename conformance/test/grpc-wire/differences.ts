/** The frames of a scenario in which the servers differ. */
interface Difference {
  readonly grpcGo: readonly string[]
  readonly ours: readonly string[]
}

const headers = '1 HEADERS :status=200 content-type=application/grpc'
const statusOnly = (code: number) => `${headers} grpc-status=${code} END_STREAM`
const trailers = (code: number) => `1 HEADERS grpc-status=${code} END_STREAM`
const reset = (code: string) => `1 RST_STREAM ${code}`
const goAway = (code: string, lastStreamId = 1) => `GOAWAY ${code} last=${lastStreamId}`
const echo = [headers, '1 DATA |echo']
const twoGoAways = [goAway('NO_ERROR', 2 ** 31 - 1), 'PING', goAway('NO_ERROR')]
const [ok, unknown, deadlineExceeded, aborted, internal, unavailable] = [0, 2, 4, 10, 13, 14]

const resetAfter = (...frames: string[]): Difference => ({ grpcGo: frames, ours: [...frames, reset('NO_ERROR')] })
const connectionError = (code: string, lastStreamId = 1): Difference => ({
  grpcGo: [...echo, 'disconnected'],
  ours: [...echo, goAway(code, lastStreamId), 'disconnected'],
})
const streamError = (code: string): Difference => ({ ...connectionError(code), grpcGo: [...echo, reset(code)] })

/** Every scenario in which our server differs from grpc-go, with the reason, and why clients cope. */
export const differences: Readonly<Record<string, Difference>> = {
  // Deliberate. An exception is a bug, whose counterpart in Go is a panic that ends the process. UNKNOWN is reserved for
  // a write whose outcome is undetermined. To gRPC libraries, both are final statuses that they pass to the caller.
  'Unary: throw': { grpcGo: [statusOnly(unknown)], ours: [statusOnly(internal)] },
  'Bidi: echo,throw, without a half-close': {
    grpcGo: [...echo, trailers(unknown), reset('NO_ERROR')],
    ours: [...echo, trailers(internal), reset('NO_ERROR')],
  },
  // Deliberate. Only a handler with a bug does this, and clients turn OK without a response into an error themselves.
  'ClientStream: no response': { grpcGo: [statusOnly(ok)], ours: [statusOnly(internal)] },

  // Deliberate. grpc-go waits for the half-close before it runs the handler. Libraries half-close right after the
  // request, and these frames are those of any bidirectional stream that ends early.
  'Unary: echo, with a late half-close': resetAfter(...echo, trailers(ok)),
  'Unary: fail, with a late half-close': resetAfter(statusOnly(aborted)),
  'ServerStream: fail, with a late half-close': resetAfter(statusOnly(aborted)),

  // Deliberate. A client's own timer normally fires first. Otherwise, the status is DEADLINE_EXCEEDED in every library,
  // whereas our client, tonic and grpc-java take the reset for CANCELLED. The stream closes in both cases.
  'Unary: a deadline before the response': { grpcGo: [reset('CANCEL')], ours: [statusOnly(deadlineExceeded)] },
  'Bidi: a deadline after a message': {
    grpcGo: [...echo, reset('CANCEL')],
    ours: [...echo, trailers(deadlineExceeded), reset('NO_ERROR')],
  },

  // node:http2 ignores new streams after any GOAWAY, so it cannot announce a shutdown first. A call that crosses our
  // GOAWAY is above its last stream ID, which tells the client that it has not run. grpc-go, grpc-java and gRPC's C core
  // then send it again by themselves. tonic reports an error, as it does for a refused connection a moment later.
  'a graceful shutdown without calls': {
    grpcGo: [...echo, trailers(ok), ...twoGoAways, 'disconnected'],
    ours: [...echo, trailers(ok), goAway('NO_ERROR'), 'disconnected'],
  },
  'a graceful shutdown with a unary call in flight': {
    grpcGo: [...twoGoAways, ...echo, trailers(ok), 'disconnected'],
    ours: [goAway('NO_ERROR'), ...echo, trailers(ok), 'disconnected'],
  },
  // Also deliberate. grpc-go waits for streams that clients keep open forever, until its owner stops it by force.
  // Clients report that lost connection with the status that we send.
  'a graceful shutdown with an idle stream': {
    grpcGo: [...echo, ...twoGoAways, trailers(ok), 'disconnected'],
    ours: [...echo, goAway('NO_ERROR'), trailers(unavailable), reset('NO_ERROR'), 'disconnected'],
  },

  // node:http2 answers GOAWAY with GOAWAY. The client is closing the connection anyway, and its calls still finish.
  'the client sends GOAWAY and finishes its call': {
    grpcGo: [...echo, trailers(ok)],
    ours: [...echo, goAway('NO_ERROR'), trailers(ok)],
  },
  // Deliberate. We accept keepalive pings at any rate, which no client can mishandle.
  'the client pings often': { grpcGo: [goAway('ENHANCE_YOUR_CALM', 0), 'disconnected'], ours: [] },

  // nghttp2 decides how node:http2 treats a violation of HTTP/2, which no gRPC library commits. It names the error where
  // grpc-go only disconnects, and fails the connection where grpc-go fails a stream. RFC 9113, section 5.4, allows both.
  // Node does not report most of these errors, so it is our keepalive that closes the socket, within 8 s.
  'Bidi: no authority': {
    grpcGo: [`1 HEADERS :status=400 content-type=application/grpc grpc-status=${internal} END_STREAM`],
    ours: [reset('PROTOCOL_ERROR')],
  },
  'too many streams, after the client has acknowledged the limit': {
    grpcGo: ['5 RST_STREAM REFUSED_STREAM'],
    ours: [goAway('PROTOCOL_ERROR', 3), 'disconnected'],
  },
  'a PING of the wrong size': connectionError('FRAME_SIZE_ERROR'),
  'DATA on stream 0': connectionError('PROTOCOL_ERROR'),
  'an oversized frame': connectionError('FRAME_SIZE_ERROR'),
  'a corrupt header block': connectionError('COMPRESSION_ERROR', 3),
  'an unexpected CONTINUATION': connectionError('PROTOCOL_ERROR'),
  'a window update of zero': streamError('PROTOCOL_ERROR'),
  'DATA after a half-close': streamError('STREAM_CLOSED'),
}
