import assert from 'node:assert'

export const roles = ['member', 'admin', 'tidb', 'backup', 'write', 'read'] as const

/**
 * - `member`: a store or a PD member. It may do everything.
 * - `admin`: everything except replication and other traffic between members.
 * - `tidb`: reads and writes TiDB's keys, and runs GC for the whole cluster.
 * - `backup`: reads all data, and holds back GC.
 * - `write`, `read`: uses one keyspace. `write` includes `read`.
 */
export type Role = 'member' | 'admin' | 'tidb' | 'backup' | 'write' | 'read'

export interface Grant {
  readonly role: Role
  /** Set for `read` and `write`. PD never renames a keyspace or reuses its ID. All data of API V1 is in `DEFAULT`. */
  readonly keyspace?: { readonly name: string; readonly id: number } | undefined
}

export function isKeyspaceRole(role: Role): boolean {
  return role === 'read' || role === 'write'
}

const grantPattern = /^(?:(member|admin|tidb|backup)|(read|write):([-\w]{1,20}):(\d{1,8}))$/
const maxKeyspaceId = 0xff_ffff

/** Parses the record of one identity, such as `backup write:shop:1`. Returns `undefined` if it is malformed. */
export function parseGrants(text: string): Grant[] | undefined {
  const grants: Grant[] = []
  for (const word of text.split(' ').filter(Boolean)) {
    const [match, clusterRole, keyspaceRole, name, id] = grantPattern.exec(word) ?? []
    if (match === undefined || Number(id) > maxKeyspaceId) return undefined
    const keyspace = name === undefined ? undefined : { name, id: Number(id) }
    grants.push({ role: (clusterRole ?? keyspaceRole) as Role, keyspace })
  }
  return grants
}

/** The inverse of {@link parseGrants}. */
export function formatGrants(grants: readonly Grant[]): string {
  const text = grants
    .map(({ role, keyspace }) => (keyspace ? `${role}:${keyspace.name}:${keyspace.id}` : role))
    .join(' ')
  assert(parseGrants(text)?.length === grants.length, 'a record of grants must parse as the grants that it was made of')
  return text
}

/** Describes a grant to a person. */
export function formatGrant({ role, keyspace }: Grant): string {
  return keyspace === undefined ? role : `${role} on ${keyspace.name}`
}
