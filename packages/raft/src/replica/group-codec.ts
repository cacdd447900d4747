import { equalBytes, type RegionId } from '@stratakv/core'
import type { NodeId } from '../conf-state.ts'
import type { Message } from '../message.ts'
import { invalidMessageError } from '../node/incoming-message.ts'
import { decodeMessage, encodeMessage } from '../wire/message-codec.ts'

const prefixBytes = 5
/** Not valid in UTF-8, so it does not survive a transport that converts the bytes to a string. */
const magic = 0xff

/**
 * Encodes the messages of one group: the magic byte, the total length as a u32, the group's name, and an
 * `eraftpb.Message`. Protobuf alone would accept two concatenated messages as one, and many truncated ones. The name
 * keeps replicas apart that disagree about the voters, and so about what a majority is.
 */
export class GroupCodec {
  readonly #name: string
  readonly #nameBytes: Uint8Array

  constructor(regionId: RegionId, sortedVoters: readonly NodeId[]) {
    this.#name = `region ${regionId} with voters [${sortedVoters}]`
    this.#nameBytes = new TextEncoder().encode(`${regionId}:${sortedVoters};`)
  }

  encode(message: Message): Uint8Array<ArrayBuffer> {
    const body = encodeMessage(message)
    const bytes = new Uint8Array(prefixBytes + this.#nameBytes.length + body.length)
    bytes[0] = magic
    new DataView(bytes.buffer).setUint32(1, bytes.length)
    bytes.set(this.#nameBytes, prefixBytes)
    bytes.set(body, bytes.length - body.length)
    return bytes
  }

  /** @throws RAFT_INVALID_MESSAGE */
  decode(bytes: Uint8Array): Message {
    const hasPrefix = bytes.length > prefixBytes && bytes[0] === magic
    if (!hasPrefix || new DataView(bytes.buffer, bytes.byteOffset, prefixBytes).getUint32(1) !== bytes.length)
      throw invalidMessageError('the transport must deliver each message whole, alone and as binary data')
    const bodyStart = prefixBytes + this.#nameBytes.length
    if (!equalBytes(bytes.subarray(prefixBytes, bodyStart), this.#nameBytes))
      throw invalidMessageError(`its sender is not configured for ${this.#name}`)

    try {
      return decodeMessage(bytes.subarray(bodyStart))
    } catch (error) {
      throw invalidMessageError((error as Error).message)
    }
  }
}
