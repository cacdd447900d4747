import type { Term } from '@stratakv/core'
import type { Metadata, MetadataChange } from '../metadata.ts'
import type { MetadataStore } from '../metadata-store.ts'
import { PdNotLeaderError } from './member-errors.ts'
import type { MemberInfo } from './member-info.ts'
import type { MemberNode } from './member-node.ts'

export interface ReplicatedMetadataDeps {
  readonly store: MetadataStore
  readonly node: MemberNode
  readonly leader: () => MemberInfo | undefined
}

/**
 * The group's metadata, as used by the leader of one term. Commits are durable on a majority of the members. After the
 * term ends, this object rejects all commits, even if the same member is re-elected, because the state that the caller
 * has read may be stale.
 */
export class ReplicatedMetadata implements Metadata {
  readonly path: string
  readonly #deps: ReplicatedMetadataDeps
  readonly #term: Term

  constructor(deps: ReplicatedMetadataDeps, term: Term) {
    this.path = deps.store.path
    this.#deps = deps
    this.#term = term
  }

  get(key: string): Uint8Array | undefined {
    return this.#deps.store.get(key)
  }

  entries(prefix: string): [key: string, value: Uint8Array][] {
    return this.#deps.store.entries(prefix)
  }

  async commit(changes: readonly MetadataChange[]): Promise<void> {
    const { node, leader } = this.#deps
    if (node.activeLeaderTerm !== this.#term) throw new PdNotLeaderError(leader(), { isDropped: true })
    await node.propose(changes)
  }

  checkLeadership(): void {
    const { node, leader } = this.#deps
    if (!node.holdsLease(this.#term)) throw new PdNotLeaderError(leader())
  }
}
