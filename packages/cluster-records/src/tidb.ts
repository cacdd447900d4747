// TiDB owns the format of its own records, so only their existence decides anything, and they are never malformed.
import type { ClusterRecord, ClusterRecords, Timestamp } from '@stratakv/core'
import { parseTimestamp } from './fields.ts'
import { defineRecord, removeIt, type TypedRecord } from './record.ts'

/** Prefix of the records in which TiDB servers register. The server's ID follows it. */
export const tidbServersPrefix = '/tidb/server/info/'

/** A TiDB server that has registered in etcd. */
export interface TidbServer {
  readonly id: string
  /** The address of its SQL port, or `unknown`. */
  readonly address: string
  /** Such as `v6.1.0`, or `unknown`. */
  readonly version: string
}

/** Describes the server of a record whose name starts with {@link tidbServersPrefix}. It accepts any text. */
export function decodeTidbServer({ name, text }: Pick<ClusterRecord, 'name' | 'text'>): TidbServer {
  const id = name.slice(tidbServersPrefix.length)
  const { version, ip, listening_port: port } = parseObject(text)
  return {
    id,
    address: typeof ip === 'string' && typeof port === 'number' ? `${ip}:${port}` : 'unknown',
    // TiDB reports the MySQL version that it imitates, followed by its own: `5.7.25-TiDB-v6.1.0`.
    version: typeof version === 'string' ? version.replace(/^.*?-TiDB-/, '') : 'unknown',
  }
}

function parseObject(text: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(text) ?? {}
  } catch {
    return {}
  }
}

/** True if a TiDB server is registered. One that was killed stays so for ten minutes. @throws an error of PD */
export async function isTidbRegistered(records: ClusterRecords): Promise<boolean> {
  return (await records.read(tidbServersPrefix)).length > 0
}

/** True if TiDB has ever started on the cluster: it never deletes its schema version. @throws an error of PD */
export async function hasTidbSchema(records: ClusterRecords): Promise<boolean> {
  return (await records.read('/tidb/ddl/global_schema_version')).length > 0
}

/** The addresses of the TiDB servers that have sent a heartbeat in the last 45 s. @throws an error of PD */
export async function readLiveTidbAddresses(records: ClusterRecords): Promise<string[]> {
  const heartbeats = await records.read('/topology/tidb/')
  return heartbeats.flatMap(({ name }) => /([^/]+)\/ttl$/.exec(name)?.[1] ?? [])
}

/** The value of `tidb_external_ts`, which StrataKV's PD keeps for TiDB. */
export const externalTimestampRecord: TypedRecord<Timestamp> = defineRecord('/stratakv/external-timestamp', {
  remedy: `${removeIt}, or set tidb_external_ts again.`,
  format: String,
  parse: parseTimestamp,
})
