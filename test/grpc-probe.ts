import { type ClientHttp2Session, connect } from 'node:http2'

/** `grpc-status` of a method that the server does not have. */
export const unimplementedStatus = '12'

/** The result of one call: its status, or `streaming` if the server sent a message and keeps the call open. */
export interface ProbeResult {
  readonly status: string | 'streaming'
  /** The text that came with the status; empty without one. */
  readonly detail: string
  readonly messages: readonly Buffer[]
}

/**
 * Makes gRPC calls by path and bytes, without a client library or method definitions, so that tests observe what a node
 * actually sends.
 */
export class GrpcProbe implements Disposable {
  readonly #session: ClientHttp2Session

  constructor(address: string) {
    this.#session = connect(`http://${address}`)
  }

  /**
   * Sends one message, half-closes, and returns the response. A call that keeps streaming after its first message is
   * cancelled.
   */
  call(path: string, message: Uint8Array = new Uint8Array(0)): Promise<ProbeResult> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
      })
      let status: string | undefined
      let detail = ''
      let received = Buffer.alloc(0)
      const takeStatus = (headers: Record<string, unknown>) => {
        const value = headers['grpc-status']
        if (value !== undefined) status = String(value)
        detail += decodeURIComponent(String(headers['grpc-message'] ?? ''))
      }
      stream.on('response', takeStatus)
      stream.on('trailers', takeStatus)
      stream.on('data', (chunk: Buffer) => {
        received = Buffer.concat([received, chunk])
        if (path.endsWith('/Watch') && framesIn(received).length > 0) {
          resolve({ status: 'streaming', detail, messages: framesIn(received) })
          stream.close()
        }
      })
      stream.on('error', reject)
      stream.on('end', () => {
        if (status === undefined) reject(new Error(`${path} ended without a grpc-status`))
        else resolve({ status, detail, messages: framesIn(received) })
      })
      stream.end(frame(message))
    })
  }

  [Symbol.dispose](): void {
    this.#session.destroy()
  }
}

/** gRPC's framing: a byte for compression, four for the length, the message. */
function frame(message: Uint8Array): Buffer {
  const head = Buffer.alloc(5)
  head.writeUInt32BE(message.length, 1)
  return Buffer.concat([head, message])
}

function framesIn(bytes: Buffer): Buffer[] {
  const messages: Buffer[] = []
  let at = 0
  while (bytes.length >= at + 5 && bytes.length >= at + 5 + bytes.readUInt32BE(at + 1)) {
    const end = at + 5 + bytes.readUInt32BE(at + 1)
    messages.push(bytes.subarray(at + 5, end))
    at = end
  }
  return messages
}
