import { type Rpc, RpcStatusError, rpcStatus } from '@stratakv/core'
import { addressOfMember, type MemberId, type MemberInfo } from './member-info.ts'
import { describeMember } from './member-methods.ts'

export interface MemberAddressesDeps {
  readonly rpc: Rpc
  readonly self: MemberInfo
  /** Looks up a member in the metadata. */
  readonly findMember: (id: MemberId) => MemberInfo | undefined
  /** The cluster id, in decimal. */
  readonly clusterId: () => string | undefined
}

const maxRecentMembers = 64

/**
 * The current addresses of the members. They can differ from the metadata: a member that restarts at another address
 * needs a quorum to record that, and a new member hears from its leader before it has any metadata.
 *
 * A member's identity is in its directory, so a copy of the directory could claim it too, and vote twice. A new address
 * is therefore accepted only if the member no longer responds at the old one.
 */
export class MemberAddresses {
  readonly #deps: MemberAddressesDeps
  readonly #timeoutMs: number
  /** The accepted addresses, the most recently confirmed last. Each confirmation stores a new object. */
  readonly #recent = new Map<MemberId, { readonly info: MemberInfo }>()
  readonly #verifying = new Set<MemberId>()

  constructor(deps: MemberAddressesDeps, { timeoutMs }: { readonly timeoutMs: number }) {
    this.#deps = deps
    this.#timeoutMs = timeoutMs
  }

  get(id: MemberId): MemberInfo | undefined {
    const { self, findMember } = this.#deps
    return id === self.id ? self : (this.#recent.get(id)?.info ?? findMember(id))
  }

  /** Accepts a member's own description, unless it has another address than before: see {@link verifyMove}. */
  tryAccept(info: MemberInfo): boolean {
    const known = this.get(info.id)
    if (known !== undefined && addressOfMember(known) !== addressOfMember(info)) return false
    this.#remember(info)
    return true
  }

  /**
   * Accepts a new address if the member responds there, and no longer at its old one.
   *
   * @param options.mayBeEmpty also accepts a member that has not received the cluster's data yet
   * @returns the old address if the member still runs there, in which case `info` describes a copy
   * @throws RpcStatusError UNAVAILABLE if neither is certain; the sender retries
   */
  async verifyMove(info: MemberInfo, { mayBeEmpty }: { readonly mayBeEmpty: boolean }): Promise<string | undefined> {
    const { id } = info
    const [oldAddress, newAddress] = [addressOfMember(this.get(id)!), addressOfMember(info)]
    const unconfirmed = new RpcStatusError(
      rpcStatus.unavailable,
      `cannot confirm that member ${id} is at ${newAddress}`,
    )
    if (id === this.#deps.self.id) return oldAddress
    if (this.#verifying.has(id)) throw unconfirmed

    this.#verifying.add(id)
    try {
      const lastConfirmation = this.#recent.get(id)
      const [atOld, atNew] = await Promise.all(
        [oldAddress, newAddress].map((address) => describeMember(this.#deps.rpc, address, this.#timeoutMs)),
      )

      // Both addresses may lead to the same process, for example if its host name has replaced its IP address.
      if (atOld?.self.id === id && addressOfMember(atOld.self) !== newAddress) return oldAddress
      const isSameCluster = atNew?.cluster === this.#deps.clusterId() || (mayBeEmpty && atNew?.cluster === undefined)
      const isAtNew = atNew?.self.id === id && addressOfMember(atNew.self) === newAddress && isSameCluster
      // A member that is too busy to respond in time may still have sent a message meanwhile.
      if (!isAtNew || this.#recent.get(id) !== lastConfirmation) throw unconfirmed

      this.#remember(info)
      return undefined
    } finally {
      this.#verifying.delete(id)
    }
  }

  #remember(info: MemberInfo): void {
    this.#recent.delete(info.id)
    this.#recent.set(info.id, { info })
    const [oldest] = this.#recent.keys()
    if (this.#recent.size > maxRecentMembers) this.#recent.delete(oldest!)
  }
}
