import { StrataError, toHex } from '@stratakv/core'

/** An API V1 request writes a key that is reserved for API V2 or TiDB. */
export class ReservedKeyError extends StrataError {
  readonly code = 'API_MIGRATION_RESERVED_KEY'
  readonly key: Uint8Array
  constructor(key: Uint8Array) {
    super(`cannot write key ${toHex(key)} during the migration to API V2: its prefix is reserved for API V2 or TiDB`)
    this.key = key
  }
}

/** An API V1 raw request writes a column family other than `default`, which API V2 does not support. */
export class UnsupportedColumnFamilyError extends StrataError {
  readonly code = 'API_MIGRATION_COLUMN_FAMILY'
  readonly columnFamily: string
  constructor(columnFamily: string) {
    super(
      `cannot write column family ${columnFamily} during the migration to API V2, which stores raw keys only in the default column family`,
    )
    this.columnFamily = columnFamily
  }
}

/** An API V2 raw request uses a keyspace other than `DEFAULT` before the migration is committed. */
export class NonDefaultKeyspaceError extends StrataError {
  readonly code = 'API_MIGRATION_KEYSPACE'
  readonly key: Uint8Array
  constructor(key: Uint8Array) {
    super(
      `raw key ${toHex(key)} is not in keyspace DEFAULT, the only one available until the migration to API V2 is committed`,
    )
    this.key = key
  }
}

/** Another store sent an internal request for a migration that is past its copy phase. */
export class MigrationEndedError extends StrataError {
  readonly code = 'API_MIGRATION_ENDED'
  readonly migrationId: number
  constructor(migrationId: number) {
    super(`migration ${migrationId} to API V2 has ended or is past the copy phase`)
    this.migrationId = migrationId
  }
}

/** A transactional write of a non-TiDB key was rejected, because no client could read it after the migration. */
export class TxnDuringMigrationError extends StrataError {
  readonly code = 'API_MIGRATION_TXN'
  readonly key: Uint8Array
  constructor(command: string, key: Uint8Array) {
    super(
      `${command} at key ${toHex(key)} is rejected during the migration to API V2: commit or roll back the migration first`,
    )
    this.key = key
  }
}

/**
 * The write of an API V2 copy carries a value that was read before a leader or epoch change. The sending store reads
 * the key again and retries.
 */
export class StaleCopyError extends StrataError {
  readonly code = 'API_MIGRATION_STALE_COPY'
  constructor(regionId: number) {
    super(
      `region ${regionId}: stale API V2 migration write (the leader or epoch changed after the keys were read); retrying`,
    )
  }
}
