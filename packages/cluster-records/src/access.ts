import { maxKeyspaceId } from '@stratakv/api-v2'
import { check, parseChoice } from './fields.ts'
import { defineFamily, defineRecord, type RecordFamily, removeIt, type TypedRecord } from './record.ts'

/** Prefix of the mode and the grants, with which one read returns a consistent policy. */
export const accessRecordsPrefix = '/stratakv/access/'

/** Whether denials are enforced or only logged. The record exists once a cluster has access control. */
export const accessModeRecord: TypedRecord<'audit' | 'enforce'> = defineRecord(`${accessRecordsPrefix}mode`, {
  remedy: 'Set it again with `stratakv access mode`. Until then, a node starts only with access control enabled.',
  format: String,
  parse: (text) => parseChoice(text, ['audit', 'enforce']),
})

/**
 * What an identity may do.
 *
 * - `member`: a store or a PD member. It may do everything.
 * - `admin`: everything except replication and other traffic between members.
 * - `tidb`: reads and writes TiDB's keys, and runs GC for the whole cluster.
 * - `backup`: reads all data, and holds back GC.
 * - `write`, `read`: uses one keyspace. `write` includes `read`.
 */
export type Role = 'member' | 'admin' | 'tidb' | 'backup' | 'write' | 'read'

/** One role of an identity. */
export interface Grant {
  readonly role: Role
  /** Set for `read` and `write`. PD never renames a keyspace or reuses its ID. All data of API V1 is in `DEFAULT`. */
  readonly keyspace?: { readonly name: string; readonly id: number } | undefined
}

const grantPattern = /^(?:(member|admin|tidb|backup)|(read|write):([-\w]{1,20}):(\d{1,8}))$/

/** The grants of each identity, such as `backup write:shop:1`. The record stays after the last revocation. */
export const grantRecords: RecordFamily<string, readonly Grant[]> = defineFamily(
  `${accessRecordsPrefix}grants/`,
  String,
  {
    remedy: `${removeIt}, and grant the roles of that identity again.`,
    format: (grants) => grants.map(formatGrant).join(' '),
    parse: (text: string): readonly Grant[] => text.split(' ').filter(Boolean).map(parseGrant),
  },
)

function formatGrant({ role, keyspace }: Grant): string {
  const word = keyspace ? `${role}:${keyspace.name}:${keyspace.id}` : role
  // A name with spaces could otherwise add a role.
  check(grantPattern.test(word))
  return word
}

function parseGrant(word: string): Grant {
  const [match, clusterRole, keyspaceRole, name, id] = grantPattern.exec(word) ?? []
  check(match !== undefined)
  const keyspace = name === undefined ? undefined : { name, id: Number(id) }
  check(keyspace === undefined || keyspace.id <= maxKeyspaceId)
  return { role: (clusterRole ?? keyspaceRole) as Role, keyspace }
}

/** The secret that the HTTP ports of all nodes accept. It is never empty. */
export const clusterTokenRecord: TypedRecord<string> = defineRecord('stratakv/dashboard-token', {
  remedy: `${removeIt}. The nodes then create a new token.`,
  format: String,
  parse(text) {
    check(text !== '')
    return text
  },
})
