import { apiVersionNamed, keyModeOf, keyspacePrefix } from '@stratakv/api-v2'
import { modeRangeOf } from '@stratakv/api-v2/internal'
import { ApiVersionMismatchError, type TikvClient } from '@stratakv/client'
import { boundWithinPrefix } from '@stratakv/client/internal'
import { type ApiVersionName, concatBytes, emptyBytes, type KeyRange } from '@stratakv/core'
import type { BackupMode } from './scope.ts'

/** The two clients that together reach all keys of any cluster. */
export interface Clients {
  /** Sends API V1 requests, as TiDB does in any cluster. */
  readonly v1: TikvClient
  /** Has the keyspace `*`. */
  readonly v2: TikvClient
}

/** How a client reaches some keys of a backup. */
export class KeyRoute {
  readonly client: TikvClient
  readonly mode: BackupMode
  /** What the keys have in a backup, but not in the cluster. */
  readonly #prefix: Uint8Array

  /** The route of all keys that have the first byte of `key`. */
  constructor(clients: Clients, apiVersion: ApiVersionName, key: Uint8Array) {
    const keyMode = keyModeOf(key)
    const { hasKeyspaces } = apiVersionNamed(apiVersion)
    this.client = hasKeyspaces && keyMode !== 'tidb' ? clients.v2 : clients.v1
    this.mode = keyMode === 'raw' ? 'raw' : 'txn'
    this.#prefix = hasKeyspaces ? emptyBytes : keyspacePrefix(this.mode, 0)
  }

  clientKey(key: Uint8Array): Uint8Array {
    return key.subarray(this.#prefix.length)
  }

  /** The end of all keys with the prefix has the prefix's length, so it becomes unbounded. */
  clientRange({ start, end }: KeyRange): KeyRange {
    return { start: this.clientKey(start), end: this.clientKey(end) }
  }

  /** Like `clientRange`. With API V2, TiKV rejects a scan whose bounds have different first bytes. */
  scanRange({ start, end }: KeyRange): KeyRange {
    const leavesMode = this.#prefix.length === 0 && keyModeOf(end) !== keyModeOf(start)
    return this.clientRange({ start, end: leavesMode ? boundWithinPrefix(modeRangeOf(start).start) : end })
  }

  backupKey(key: Uint8Array): Uint8Array {
    return this.#prefix.length === 0 ? key : concatBytes(this.#prefix, key)
  }
}

/**
 * Only API V1 accepts a transactional API V1 read of a key that is not TiDB's, and the other versions name themselves in
 * the error. A TTL query would not be safe: TiKV 6.1 crashes on it when TTL is disabled.
 */
export async function detectApiVersion({ v1 }: Pick<Clients, 'v1'>): Promise<ApiVersionName> {
  try {
    await (await v1.snapshot({ isolation: 'rc' })).get(Uint8Array.of(0))
    return 'V1'
  } catch (error) {
    const version = error instanceof ApiVersionMismatchError ? apiVersionNamed(error.storageVersion) : undefined
    if (version !== undefined) return version.name
    throw error
  }
}
