import assert from 'node:assert'
import { keyspaceIdOfOwner } from '@stratakv/api-v2'
import type { Grant, Role } from '@stratakv/cluster-records'
import { isKeyspaceRole } from './grants.ts'
import type { Owner } from './key-owner.ts'

/** A greater level includes the lesser ones. */
export const level = { none: 0, read: 1, write: 2 } as const
export type Level = (typeof level)[keyof typeof level]

/** An identity with its grants, in the form that the rules need. It is immutable. */
export class Caller {
  readonly identity: string
  readonly grants: readonly Grant[]
  /** False with API V1, where all data counts as the keyspace `DEFAULT`. */
  readonly hasKeyspaces: boolean
  /** True for `member` and `admin`, whose requests are not inspected. */
  readonly isTrusted: boolean
  /** True if responses must not reveal keys outside the caller's keyspaces. */
  readonly isConfined: boolean
  readonly #roles = new Set<Role>()
  readonly #levels = new Map<number, Level>()

  constructor(grants: readonly Grant[], hasKeyspaces: boolean, identity = '') {
    this.identity = identity
    this.grants = grants.filter(({ keyspace }) => hasKeyspaces || (keyspace?.id ?? 0) === 0)
    this.hasKeyspaces = hasKeyspaces
    for (const { role, keyspace } of this.grants) {
      assert(isKeyspaceRole(role) === (keyspace !== undefined), 'exactly the roles read and write must have a keyspace')
      this.#roles.add(role)
      if (keyspace === undefined) continue
      this.#roles.add('read')
      if (this.levelOfKeyspace(keyspace.id) < level.write)
        this.#levels.set(keyspace.id, level[role as 'read' | 'write'])
    }
    this.isTrusted = this.has('member') || this.has('admin')
    this.isConfined = hasKeyspaces && !this.isTrusted && !this.has('tidb') && !this.has('backup')
  }

  /** For `read` and `write`: whether the caller has the role on any keyspace. */
  has(role: Role): boolean {
    return this.#roles.has(role)
  }

  levelOfKeyspace(id: number): Level {
    return this.#levels.get(id) ?? level.none
  }

  /** What the caller's keyspace grants allow on the keys of `owner`. */
  levelOf(owner: Owner): Level {
    const keyspaceId = keyspaceIdOfOwner(owner)
    return keyspaceId === undefined ? level.none : this.levelOfKeyspace(keyspaceId)
  }

  /** True if this caller may do all that `other` may. */
  covers(other: Caller): boolean {
    if (this.hasKeyspaces !== other.hasKeyspaces) return false
    return other.grants.every(({ role, keyspace }) =>
      keyspace === undefined ? this.has(role) : this.levelOfKeyspace(keyspace.id) >= other.levelOfKeyspace(keyspace.id),
    )
  }
}
