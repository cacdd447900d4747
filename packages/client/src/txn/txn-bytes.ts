import { ByteSlab } from '../bytes.ts'

/** Copies bytes between callers, who may modify their buffers at any time, and messages, which are immutable. */
export class TxnBytes {
  /** For bytes that are needed during one call. */
  readonly call = new ByteSlab()
  /** For written bytes. They are kept until the commit, and longer by a store in this process. */
  readonly written = new ByteSlab()
  readonly #results = new ByteSlab()
  readonly #sharesMessages: boolean

  /** `sharesMessages` is true if the stores are in this process and their responses reference their own buffers. */
  constructor({ sharesMessages }: { readonly sharesMessages: boolean }) {
    this.#sharesMessages = sharesMessages
  }

  /** Returns the bytes in a form that the caller may keep and modify, copying them if necessary. */
  toOwned(bytes: Uint8Array): Uint8Array {
    return this.#sharesMessages ? this.#results.copy(bytes) : bytes
  }
}
