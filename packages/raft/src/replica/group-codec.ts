import { equalBytes, type RegionId } from '@stratakv/core'
import type { NodeId } from '../conf-state.ts'
import type { Message } from '../message.ts'
import { invalidMessageError } from '../node/incoming-message.ts'
import { decodeMessage, encodeMessage } from '../wire/message-codec.ts'
import type { Fingerprint } from './applied-history.ts'

const prefixBytes = 21
/** Not valid in UTF-8, so it does not survive a transport that converts the bytes to a string. */
const magic = 0xff

/**
 * Encodes the messages of one group: the magic byte, the total length as a u32, the sender's fingerprint, the group's
 * name, and an `eraftpb.Message`.
 *
 * Protobuf alone would accept two concatenated messages as one, and many truncated ones. The name
 * keeps replicas apart that disagree about the voters, and so about what a majority is.
 */
export class GroupCodec {
  readonly #name: string
  readonly #nameBytes: Uint8Array

  constructor(regionId: RegionId, sortedVoters: readonly NodeId[]) {
    this.#name = `region ${regionId} with voters [${sortedVoters}]`
    this.#nameBytes = new TextEncoder().encode(`${regionId}:${sortedVoters};`)
  }

  encode(message: Message, sender: Fingerprint): Uint8Array<ArrayBuffer> {
    const body = encodeMessage(message)
    const bytes = new Uint8Array(prefixBytes + this.#nameBytes.length + body.length)
    bytes[0] = magic
    const prefix = new DataView(bytes.buffer)
    prefix.setUint32(1, bytes.length)
    prefix.setUint32(5, sender.groupId)
    prefix.setFloat64(9, sender.index)
    prefix.setUint32(17, sender.digest)
    bytes.set(this.#nameBytes, prefixBytes)
    bytes.set(body, bytes.length - body.length)
    return bytes
  }

  /** @throws RAFT_INVALID_MESSAGE */
  decode(bytes: Uint8Array): { readonly message: Message; readonly sender: Fingerprint } {
    const prefix = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    if (bytes.length <= prefixBytes || bytes[0] !== magic || prefix.getUint32(1) !== bytes.length)
      throw invalidMessageError('the transport must deliver each message whole, alone and as binary data')
    const bodyStart = prefixBytes + this.#nameBytes.length
    if (!equalBytes(bytes.subarray(prefixBytes, bodyStart), this.#nameBytes))
      throw invalidMessageError(`its sender is not configured for ${this.#name}`)

    const sender = { groupId: prefix.getUint32(5), index: prefix.getFloat64(9), digest: prefix.getUint32(17) }
    try {
      return { message: decodeMessage(bytes.subarray(bodyStart)), sender }
    } catch (error) {
      throw invalidMessageError((error as Error).message)
    }
  }
}
