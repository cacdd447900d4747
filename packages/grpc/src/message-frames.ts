import { RpcStatusError, rpcStatus } from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import { objectOverheadBytes } from './request-memory.ts'

/**
 * Prefix of each message: a one-byte compressed flag and a four-byte length (gRPC over HTTP/2,
 * "Length-Prefixed-Message").
 */
const prefixBytes = 5
/**
 * A message up to this size is copied into the same buffer as its prefix, which is cheaper than writing two buffers.
 */
const maxCopyBytes = 64 * 1024
const emptyBuffer = Buffer.alloc(0)

/** Decompresses one message. @throws RpcStatusError on failure, or if the result exceeds `maxBytes` */
export type Decompress = (message: Uint8Array, maxBytes: number) => Uint8Array

/**
 * Adds the gRPC length prefix to a message. A large message is not copied; the prefix and the message are then separate
 * buffers.
 */
export function frameMessage(message: Uint8Array): readonly Buffer[] {
  const isCopied = message.length <= maxCopyBytes
  const head = Buffer.allocUnsafe(isCopied ? prefixBytes + message.length : prefixBytes)
  head[0] = 0
  head.writeUInt32BE(message.length, 1)
  if (!isCopied) return [head, Buffer.from(message.buffer, message.byteOffset, message.byteLength)]
  head.set(message, prefixBytes)
  return [head]
}

/** Splits a byte stream into messages. */
export class FrameReader {
  readonly #maxMessageBytes: number
  readonly #decompress: Decompress
  /** The contiguous start of the buffered data. */
  #head: Buffer = emptyBuffer
  /** The chunks after `#head`. They are concatenated lazily, because a large message arrives in thousands of chunks. */
  #queuedChunks: Buffer[] = []
  #byteCount = 0
  /** Length of the message that is being received, including its prefix. 0 until the prefix has arrived. */
  #frameBytes = 0

  /** @param decompress used for messages that are marked as compressed */
  constructor(maxMessageBytes: number, decompress: Decompress) {
    this.#maxMessageBytes = maxMessageBytes
    this.#decompress = decompress
  }

  /** Whether a partial message is buffered. */
  get hasPartialMessage(): boolean {
    return this.#byteCount > 0
  }

  /** Estimated memory of the buffered data that `next` has not returned yet. */
  get bufferedBytes(): number {
    return this.#byteCount + this.#queuedChunks.length * objectOverheadBytes
  }

  /** Drops all buffered bytes. */
  clear(): void {
    this.#head = emptyBuffer
    this.#queuedChunks = []
    this.#byteCount = 0
    this.#frameBytes = 0
  }

  push(chunk: Buffer): void {
    if (this.#head.length === 0) this.#head = chunk
    else this.#queuedChunks.push(chunk)
    this.#byteCount += chunk.length
  }

  /**
   * Returns the next complete message, or `undefined` if there is none. A message that arrived in one chunk is a view
   * of the pushed bytes.
   * @throws RpcStatusError RESOURCE_EXHAUSTED as soon as the length in the prefix exceeds the size limit; INTERNAL
   * if the prefix is invalid; any error from `decompress`
   */
  next(): Uint8Array | undefined {
    if (this.#frameBytes === 0) {
      if (this.#byteCount < prefixBytes) return undefined
      this.#frameBytes = prefixBytes + this.#readMessageLength()
    }
    const end = this.#frameBytes
    if (this.#byteCount < end) return undefined
    const bytes = this.#coalesce(end)
    const message = bytes.subarray(prefixBytes, end)
    const isCompressed = bytes[0] !== 0
    if (bytes[0]! > 1) throw new RpcStatusError(rpcStatus.internal, `invalid compressed flag: ${bytes[0]}`)
    this.#head = bytes.length === end ? (this.#queuedChunks.shift() ?? emptyBuffer) : bytes.subarray(end)
    this.#byteCount -= end
    this.#frameBytes = 0
    return isCompressed ? this.#decompress(message, this.#maxMessageBytes) : message
  }

  #readMessageLength(): number {
    const messageBytes = this.#coalesce(prefixBytes).readUInt32BE(1)
    if (messageBytes <= this.#maxMessageBytes) return messageBytes
    throw overLimit(
      'request-size',
      new RpcStatusError(
        rpcStatus.resourceExhausted,
        `message of ${messageBytes} bytes exceeds the limit of ${this.#maxMessageBytes} bytes`,
      ),
    )
  }

  /** Returns a contiguous buffer with at least the first `byteCount` buffered bytes. */
  #coalesce(byteCount: number): Buffer {
    if (this.#head.length < byteCount) {
      this.#head = Buffer.concat([this.#head, ...this.#queuedChunks])
      this.#queuedChunks = []
    }
    return this.#head
  }
}
