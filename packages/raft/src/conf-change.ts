import { is } from '@stratakv/core/internal'
import type { NodeId } from './conf-state.ts'
import type { EntryType } from './entry.ts'

/** What a membership change does to a node. */
export type ConfChangeType = 'add-node' | 'remove-node' | 'update-node' | 'add-learner-node'

/** A membership change of one node. */
export interface ConfChangeSingle {
  readonly type: ConfChangeType
  readonly nodeId: NodeId
}

/**
 * How the group transitions from the old configuration to the new one.
 * - `auto`: a single change takes effect immediately. Several go through a joint configuration, which the leader leaves
 *   automatically.
 * - `implicit`: always through a joint configuration, which the leader leaves automatically.
 * - `explicit`: always through a joint configuration, which lasts until the application proposes an empty change.
 */
export type ConfChangeTransition = 'auto' | 'implicit' | 'explicit'

/**
 * A membership change. If `changes` is empty and `transition` is `auto`, it is the empty change, which exits a joint
 * configuration.
 */
export interface ConfChange {
  readonly transition: ConfChangeTransition
  readonly changes: readonly ConfChangeSingle[]
  /** Opaque application data. */
  readonly context: Uint8Array
}

/**
 * Encodes and decodes membership changes as the `data` of an entry. The application supplies the codec, because eraftpb
 * and etcd number the change types differently. The Raft core uses only `decode`, to validate each change when it is
 * proposed.
 */
export interface ConfChangeCodec {
  /** Returns the `data` for an entry of type `conf-change-v2`. */
  encode(change: ConfChange): Uint8Array
  /**
   * Decodes a `conf-change` or `conf-change-v2` entry. Empty `data` is the empty change, which the leader proposes to
   * leave a joint configuration.
   * @throws if the bytes are corrupt
   */
  decode(type: Exclude<EntryType, 'normal'>, data: Uint8Array): ConfChange
}

export const confChangeCodecCheck = is.implementing('ConfChangeCodec', 'encode', 'decode')
