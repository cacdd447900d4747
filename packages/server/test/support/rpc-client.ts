import { Client, type ClientDuplexStream, credentials, type ServiceError, type StatusObject } from '@grpc/grpc-js'
import type { MethodDefinition } from '@stratakv/core'
import { pdMethods, tikvMethods } from '@stratakv/proto'
import {
  BatchCommandsRequest,
  type BatchCommandsRequest_Request,
  type BatchCommandsResponse,
  type BatchCommandsResponse_Response,
} from '@stratakv/proto/tikvpb'

/** The status of a failed call. */
export interface FailedCall {
  readonly code: number
  readonly details: string
}

/** A connection to one address, calling the methods of `@stratakv/proto`'s tables. */
export class RpcClient implements Disposable {
  readonly address: string
  readonly #client: Client

  constructor(address: string) {
    this.address = address
    this.#client = new Client(address, credentials.createInsecure(), {
      'grpc.max_send_message_length': -1,
      'grpc.max_receive_message_length': -1,
      // Each client needs its own connection: grpc-js would share connections per address, and tests close servers.
      'grpc.use_local_subchannel_pool': 1,
    })
  }

  /** Rejects with grpc-js's ServiceError, which has `code` and `details`. */
  call<Req, Res>(method: MethodDefinition<Req, Res>, request: Req): Promise<Res> {
    return this.send(method, bufferOf(method.request.encode(request)))
  }

  /** A unary call with any bytes as the request. */
  send<Res>(method: MethodDefinition<never, Res> | MethodDefinition<unknown, Res>, request: Uint8Array): Promise<Res>
  send<Req, Res>(method: MethodDefinition<Req, Res>, request: Uint8Array): Promise<Res>
  send<Res>(method: MethodDefinition<unknown, Res>, request: Uint8Array): Promise<Res> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        method.path,
        bufferOf,
        (bytes) => method.response.decode(bytes),
        request,
        (error: ServiceError | null, message?: Res) => (error === null ? resolve(message!) : reject(error)),
      )
    })
  }

  /** Returns the status of a unary call that is expected to fail. @throws if it succeeds */
  async failure<Req, Res>(method: MethodDefinition<Req, Res>, request: Uint8Array): Promise<FailedCall> {
    const outcome = await this.send(method, request).catch((error: ServiceError) => error)
    if (!(outcome instanceof Error)) throw new Error(`${method.path} succeeded`)
    return { code: outcome.code, details: outcome.details }
  }

  /** Opens a bidirectional stream that sends raw bytes. */
  stream<Req, Res>(method: MethodDefinition<Req, Res>): ClientDuplexStream<Uint8Array, Res> {
    const call = this.#client.makeBidiStreamRequest(method.path, bufferOf, (bytes: Buffer) =>
      method.response.decode(bytes),
    )
    // Tests check the status instead. Without a listener, an error would crash the process.
    call.on('error', () => {})
    return call
  }

  /** Sends the messages on one stream, half-closes it, and returns all responses and the status. */
  async exchange<Req, Res>(
    method: MethodDefinition<Req, Res>,
    messages: readonly Uint8Array[],
  ): Promise<{ responses: Res[]; status: FailedCall }> {
    const call = this.stream(method)
    const responses: Res[] = []
    call.on('data', (message: Res) => responses.push(message))
    const status = new Promise<StatusObject>((resolve) => call.once('status', resolve))
    for (const message of messages) call.write(message)
    call.end()
    const { code, details } = await status
    return { responses, status: { code, details } }
  }

  /** Sends one BatchCommands message and returns the responses in request order. */
  async batch(requests: readonly BatchCommandsRequest_Request[]): Promise<BatchCommandsResponse_Response[]> {
    const requestIds = requests.map((_, index) => index * 3 + 7)
    const message = BatchCommandsRequest.encode(BatchCommandsRequest.create({ requests: [...requests], requestIds }))
    const { responses, status } = await this.exchange(tikvMethods.batchCommands, [message])
    if (status.code !== 0) throw new Error(`BatchCommands ended with ${status.code}: ${status.details}`)
    const byId = new Map<number, BatchCommandsResponse_Response>()
    for (const message of responses as BatchCommandsResponse[]) {
      for (const [index, response] of message.responses.entries()) byId.set(message.requestIds[index]!, response)
    }
    return requestIds.map((id) => byId.get(id)!)
  }

  [Symbol.dispose](): void {
    this.#client.close()
  }
}

/** Wraps the bytes in a Buffer, as grpc-js requires. */
function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Bytes that are invalid for every message type: a field with wire type 7. */
export const malformed: Uint8Array = Uint8Array.of(0x0f, 0xff)

export { pdMethods, tikvMethods }
