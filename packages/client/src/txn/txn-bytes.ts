import { ByteSlab } from '../bytes.ts'
import type { KeyValue } from '../raw-options.ts'

/**
 * Copies bytes that pass between callers and RPC messages. Callers may modify their buffers at any time, but messages
 * must not change.
 */
export class TxnBytes {
  /** Holds copies of arguments that are needed only during one call. */
  readonly callSlab = new ByteSlab()
  /**
   * Holds copies of written keys and values. They are retained until the commit, or longer if an in-process store keeps
   * references to them.
   */
  readonly writeSlab = new ByteSlab()
  readonly #resultSlab = new ByteSlab()
  readonly #sharesMessages: boolean

  /**
   * `sharesMessages` is true if the stores run in this process, so that responses reference the stores' own buffers.
   */
  constructor({ sharesMessages }: { readonly sharesMessages: boolean }) {
    this.#sharesMessages = sharesMessages
  }

  /** Returns the bytes in a form that the caller may keep and modify, copying them if necessary. */
  toOwned(bytes: Uint8Array): Uint8Array {
    return this.#sharesMessages ? this.#resultSlab.copy(bytes) : bytes
  }

  /** Likewise for a pair of a scan. A store decodes the keys for each response, so only the value can be its own. */
  readonly toOwnedPair = ({ key, value }: KeyValue): KeyValue => ({ key, value: this.toOwned(value) })
}
