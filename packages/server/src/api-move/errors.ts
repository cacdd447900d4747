import { StrataError, toHex } from '@stratakv/core'

/** A request of API V1 names a key at which API V2 keeps its own. */
export class ReservedKeyError extends StrataError {
  readonly code = 'API_MOVE_RESERVED_KEY'
  readonly key: Uint8Array
  constructor(key: Uint8Array) {
    super(
      `the cluster moves to API V2, which keeps its own keys or TiDB's at ${toHex(key)}: this key cannot be written`,
    )
    this.key = key
  }
}

/** A raw request of API V1 names another column family than `default`. API V2 has no place for such data. */
export class OtherColumnFamilyError extends StrataError {
  readonly code = 'API_MOVE_COLUMN_FAMILY'
  readonly columnFamily: string
  constructor(columnFamily: string) {
    super(`the cluster moves to API V2, which has no column families for raw keys: ${columnFamily} cannot be written`)
    this.columnFamily = columnFamily
  }
}

/** A raw request of API V2 names another keyspace than `DEFAULT`, before the move is committed. */
export class OtherKeyspaceError extends StrataError {
  readonly code = 'API_MOVE_KEYSPACE'
  readonly key: Uint8Array
  constructor(key: Uint8Array) {
    super(`until the move to API V2 is committed, raw keys are in keyspace DEFAULT only, unlike ${toHex(key)}`)
    this.key = key
  }
}

/** Another store has sent this request for a move that is over. */
export class MoveOverError extends StrataError {
  readonly code = 'API_MOVE_OVER'
  readonly move: number
  constructor(move: number) {
    super(`move ${move} to API V2 is over, or has gone on`)
    this.move = move
  }
}

/** A transactional write outside TiDB's keys arrived during the migration. No client could read it afterwards. */
export class TxnDuringMigrationError extends StrataError {
  readonly code = 'API_MOVE_TXN'
  readonly key: Uint8Array
  constructor(command: string, key: Uint8Array) {
    super(
      `${command} at key ${toHex(key)} is rejected during the migration to API V2: commit or roll back the migration first`,
    )
    this.key = key
  }
}

/** A copy was read before a leader change. Its sender reads the key again and retries. */
export class StaleCopyError extends StrataError {
  readonly code = 'API_MOVE_STALE_COPY'
  constructor(regionId: number) {
    super(`a copy for region ${regionId} predates a leader change, split or merge, and will be made again`)
  }
}
