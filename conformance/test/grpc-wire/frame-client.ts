import { connect, type Socket } from 'node:net'

/** Frame types and error codes, in the order of their numbers (RFC 9113, sections 6 and 7). */
const frameTypes = [
  ...['DATA', 'HEADERS', 'PRIORITY', 'RST_STREAM', 'SETTINGS', 'PUSH_PROMISE', 'PING', 'GOAWAY'],
  ...['WINDOW_UPDATE', 'CONTINUATION', 'UNKNOWN'],
] as const
const errorCodes = [
  ...['NO_ERROR', 'PROTOCOL_ERROR', 'INTERNAL_ERROR', 'FLOW_CONTROL_ERROR', 'SETTINGS_TIMEOUT', 'STREAM_CLOSED'],
  ...['FRAME_SIZE_ERROR', 'REFUSED_STREAM', 'CANCEL', 'COMPRESSION_ERROR', 'CONNECT_ERROR', 'ENHANCE_YOUR_CALM'],
] as const
type FrameType = (typeof frameTypes)[number]
type ErrorCode = (typeof errorCodes)[number]

export const flags = { endStream: 1, ack: 1, endHeaders: 4 } as const
const frameHeaderBytes = 9
/** Only a server that omits a frame runs into this limit. The transcript then says so. */
const maxWaitMs = 20_000

interface Frame {
  readonly type: FrameType
  readonly flags: number
  readonly streamId: number
  payload: Buffer
}

export type Headers = Readonly<Record<string, string | undefined>>

export function uint32(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length)
  for (const [index, value] of values.entries()) bytes.writeUInt32BE(value, 4 * index)
  return bytes
}

/** A length-prefixed gRPC message. */
export function message(body: string | Buffer, compressedFlag = 0): Buffer {
  return Buffer.concat([Buffer.of(compressedFlag), uint32(body.length), Buffer.from(body)])
}

/**
 * An HTTP/2 client that sends any frames, and records the server's. It leaves out what has no bearing on how a call
 * ends: SETTINGS, WINDOW_UPDATE, acknowledgements, a repeated GOAWAY, the division of data into frames, and frames on a
 * stream that is already closed.
 */
export class FrameClient {
  acknowledgesPings = true
  acknowledgesSettings = true
  readonly #socket: Socket
  readonly #received: (Frame | string)[] = []
  readonly #endedByClient = new Set<number>()
  readonly #endedByServer = new Set<number>()
  #buffer = Buffer.alloc(0)
  #nextStreamId = 1
  #pingAckCount = 0
  #isDisconnected = false
  #onChange = () => {}

  constructor(port: number) {
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true })
    this.#socket.on('data', (chunk: Buffer) => this.#onData(chunk))
    this.#socket.on('error', () => {})
    this.#socket.on('close', () => {
      this.#isDisconnected = true
      this.#onChange()
    })
    this.#socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
    // SETTINGS_HEADER_TABLE_SIZE = 0, so that each header block can be decoded by itself.
    this.send('SETTINGS', 0, 0, Buffer.of(0, 1, 0, 0, 0, 0))
  }

  send(type: FrameType, frameFlags: number, streamId: number, payload: Buffer): void {
    const head = [uint32(payload.length).subarray(1), Buffer.of(frameTypes.indexOf(type), frameFlags), uint32(streamId)]
    this.#socket.write(Buffer.concat([...head, payload]))
    if ((type === 'DATA' || type === 'HEADERS') && frameFlags & flags.endStream) this.#endedByClient.add(streamId)
  }

  /** Starts a call of a method of the test service. A header whose value is `undefined` is left out. */
  open(method: string, headers: Headers = {}, frameFlags = 0, streamId = this.#nextStreamId): number {
    this.#nextStreamId = streamId + 2
    const all = {
      ...{ ':method': 'POST', ':scheme': 'http', ':authority': 'test', ':path': `/test.Wire/${method}` },
      ...{ 'content-type': 'application/grpc', te: 'trailers', ...headers },
    }
    const fields = Object.entries(all).flatMap(([name, value]) =>
      value === undefined ? [] : [Buffer.of(0, name.length), name, Buffer.of(value.length), value],
    )
    this.send('HEADERS', flags.endHeaders | frameFlags, streamId, Buffer.concat(fields.map((f) => Buffer.from(f))))
    return streamId
  }

  write(streamId: number, ...data: Buffer[]): void {
    this.send('DATA', 0, streamId, Buffer.concat(data))
  }

  halfClose(streamId: number, ...data: Buffer[]): void {
    this.send('DATA', flags.endStream, streamId, Buffer.concat(data))
  }

  reset(streamId: number, code: ErrorCode): void {
    this.send('RST_STREAM', 0, streamId, uint32(errorCodes.indexOf(code)))
  }

  goAway(code: ErrorCode): void {
    this.send('GOAWAY', 0, 0, uint32(0, errorCodes.indexOf(code)))
  }

  /** Makes a unary call, and waits for its end. */
  async call(command: string): Promise<void> {
    const streamId = this.open('Unary')
    this.halfClose(streamId, message(command))
    await this.closed(streamId)
  }

  /** Waits until the server has read all earlier frames. */
  async ping(): Promise<void> {
    const before = this.#pingAckCount
    this.send('PING', 0, 0, Buffer.alloc(8))
    await this.#until('an acknowledgement', () => this.#pingAckCount > before)
  }

  /** Waits until our server has also sent what it defers to its next turns of the event loop. */
  async settle(): Promise<void> {
    await this.ping()
    await this.ping()
  }

  /** Waits for a frame of a type, with at least `minBytes`. */
  received(type: FrameType, { minBytes = 0 } = {}): Promise<void> {
    return this.#until(type, () => this.#frames(type).some(({ payload }) => payload.length >= minBytes))
  }

  /** Waits for a GOAWAY that names the last stream. */
  draining(): Promise<void> {
    const namesStream = ({ payload }: Frame) => payload.readUInt32BE(0) < this.#nextStreamId
    return this.#until('the final GOAWAY', () => this.#frames('GOAWAY').some(namesStream))
  }

  /** Waits until a stream is closed in both directions, or reset. */
  closed(streamId: number): Promise<void> {
    return this.#until(`the end of stream ${streamId}`, () => this.#isClosed(streamId))
  }

  /** Waits for the server to report an error of a stream or of the connection. */
  rejected(): Promise<void> {
    return this.#until('an error', () => this.#frames('GOAWAY').length + this.#frames('RST_STREAM').length > 0)
  }

  disconnected(): Promise<void> {
    return this.#until('the end of the connection', () => false)
  }

  /** Closes the connection, and returns one line for each recorded frame. */
  close(decodeHeaders: (block: Buffer) => Promise<Headers>): Promise<string[]> {
    this.destroy()
    return Promise.all(this.#received.map((each) => (typeof each === 'string' ? each : describe(each, decodeHeaders))))
  }

  destroy(): void {
    this.#socket.destroy()
  }

  #frames(type: FrameType): Frame[] {
    return this.#received.filter((each): each is Frame => typeof each !== 'string' && each.type === type)
  }

  #isClosed(streamId: number): boolean {
    return this.#endedByClient.has(streamId) && this.#endedByServer.has(streamId)
  }

  #until(what: string, isDone: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const finish = (remark?: string) => {
        if (remark !== undefined && this.#received.at(-1) !== remark) this.#received.push(remark)
        clearTimeout(timer)
        this.#onChange = () => {}
        resolve()
      }
      const timer = setTimeout(() => finish(`waited in vain for ${what}`), maxWaitMs)
      this.#onChange = () => {
        if (isDone()) finish()
        else if (this.#isDisconnected) finish('disconnected')
      }
      this.#onChange()
    })
  }

  #onData(chunk: Buffer): void {
    this.#buffer = Buffer.concat([this.#buffer, chunk])
    while (this.#buffer.length >= frameHeaderBytes) {
      const bytes = this.#buffer
      const end = frameHeaderBytes + bytes.readUIntBE(0, 3)
      if (bytes.length < end) break
      this.#buffer = bytes.subarray(end)
      const payload = bytes.subarray(frameHeaderBytes, end)
      this.#onFrame({ type: frameTypes[bytes[3]!]!, flags: bytes[4]!, streamId: bytes.readUInt32BE(5), payload })
    }
    this.#onChange()
  }

  #onFrame(frame: Frame): void {
    const { type, streamId, payload } = frame
    const isAck = (frame.flags & flags.ack) !== 0
    if (type === 'SETTINGS' && !isAck && this.acknowledgesSettings) this.send(type, flags.ack, 0, Buffer.alloc(0))
    if (type === 'PING' && !isAck && this.acknowledgesPings) this.send(type, flags.ack, 0, payload)
    if (type === 'PING' && isAck) return void this.#pingAckCount++
    if (type === 'GOAWAY' && this.#frames(type).at(-1)?.payload.equals(payload)) return
    if (type === 'SETTINGS' || type === 'WINDOW_UPDATE' || this.#isClosed(streamId)) return

    if (type === 'RST_STREAM') this.#endedByClient.add(streamId)
    if (type === 'RST_STREAM' || (streamId > 0 && frame.flags & flags.endStream)) this.#endedByServer.add(streamId)
    const previous = this.#frames('DATA').findLast((data) => data.streamId === streamId)
    if (type === 'DATA' && frame.flags === 0 && previous) previous.payload = Buffer.concat([previous.payload, payload])
    else this.#received.push(frame)
  }
}

async function describe(frame: Frame, decodeHeaders: (block: Buffer) => Promise<Headers>): Promise<string> {
  const { type, streamId, payload } = frame
  const end = frame.flags & flags.endStream ? ' END_STREAM' : ''
  switch (type) {
    case 'HEADERS': {
      // The text of `grpc-message` is for people, and `date` and `grpc-accept-encoding` do not affect the call.
      const headers = await decodeHeaders(payload)
      const names = [':status', 'content-type', 'grpc-status'].filter((name) => name in headers)
      return `${streamId} HEADERS ${names.map((name) => `${name}=${headers[name]}`).join(' ')}${end}`
    }
    case 'DATA': {
      const text = payload.length > 100 ? `${payload.length} bytes` : payload.toString().replace(/[^ -~]+/g, '|')
      return `${streamId} DATA ${text}${end}`
    }
    case 'RST_STREAM':
      return `${streamId} RST_STREAM ${errorCodes[payload.readUInt32BE(0)]}`
    case 'GOAWAY':
      return `GOAWAY ${errorCodes[payload.readUInt32BE(4)]} last=${payload.readUInt32BE(0)}`
    default:
      return type
  }
}
