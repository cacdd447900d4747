import { concatBytes, type LogIndex } from '@stratakv/core'
import type { Entry } from '../entry.ts'
import type { Snapshot } from '../message.ts'

/** What a replica has applied. Every message carries its sender's. */
export interface Fingerprint {
  /** Drawn by the group's first leader. 0 until that entry is applied. */
  readonly groupId: number
  readonly index: LogIndex
  readonly digest: number
}

/** A snapshot's data begins with the group id and the digest, as two u32. */
const headerBytes = 8
/** Further digests of the leader are dropped until this replica has caught up. */
const maxExpectedCount = 1024
/** The whole state is digested at multiples of this index, and at the powers of two below it. */
const stateInterval = 16_384

/**
 * A running digest of the commands, their primitive results and, at fixed indexes, the state. Raft compares only indexes
 * and terms, so it cannot notice a log from elsewhere, or a state machine that is not deterministic.
 */
export class AppliedHistory implements Fingerprint {
  groupId = 0
  index: LogIndex = 0
  /** The first entry at which a leader's digest was found to differ. */
  divergedAt: LogIndex | undefined
  /** Of the latest entries, up to `index`. */
  #digests: number[] = []
  /** The leader's digests of entries that this replica has yet to apply. */
  readonly #expected = new Map<LogIndex, number>()

  /** The data of a new group's first snapshot. */
  static initialData(state: Uint8Array): Uint8Array {
    return withHeader(0, fnv1a(0x811c9dc5, state), state)
  }

  get digest(): number {
    return this.#digests.at(-1)!
  }

  /** Continues from a snapshot, and returns the state machine's part of it. */
  restore({ index, data }: Snapshot): Uint8Array {
    const header = new DataView(data.buffer, data.byteOffset, headerBytes)
    this.groupId = header.getUint32(0)
    this.index = index
    this.#digests = [header.getUint32(4)]
    this.#expected.clear()
    return data.subarray(headerBytes)
  }

  /** The data of a snapshot at `index`. */
  snapshot(state: Uint8Array): Uint8Array {
    this.#digests = this.#digests.slice(-maxExpectedCount)
    return withHeader(this.groupId, this.digest, state)
  }

  add({ index, term, data, context }: Entry, result: unknown, encodeState: () => Uint8Array): void {
    if (context.length > 0) this.groupId ||= Number(new TextDecoder().decode(context))
    const summary = `${term} ${Object(result) === result ? '' : String(result)}`
    const next = fnv1a(fnv1a(this.digest, data), new TextEncoder().encode(summary))
    const hasState = index % stateInterval === 0 || stateInterval % index === 0
    this.#digests.push(hasState ? fnv1a(next, encodeState()) : next)
    this.index = index

    const digest = this.#expected.get(index)
    this.#expected.delete(index)
    if (digest !== undefined) this.compare({ index, digest })
  }

  /** Compares with the leader, now or when its entry is applied. */
  compare({ index, digest }: Omit<Fingerprint, 'groupId'>): void {
    if (index > this.index) {
      if (this.#expected.size < maxExpectedCount) this.#expected.set(index, digest)
    } else if ((this.#digests.at(index - this.index - 1) ?? digest) !== digest) this.divergedAt ??= index
  }
}

function withHeader(groupId: number, digest: number, state: Uint8Array): Uint8Array {
  const header = new DataView(new ArrayBuffer(headerBytes))
  header.setUint32(0, groupId)
  header.setUint32(4, digest)
  return concatBytes(new Uint8Array(header.buffer), state)
}

function fnv1a(seed: number, bytes: Uint8Array): number {
  let hash = seed
  for (let at = 0; at < bytes.length; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193)
  return hash >>> 0
}
