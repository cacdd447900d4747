import { ChangeDataRequest_KvAPI as KvApi } from '@stratakv/proto/cdcpb'
import { keyAfter } from '../bytes.ts'
import { ApiVersionMismatchError, BackoffExhaustedError } from '../errors.ts'
import type { ChangeSource } from './change-source.ts'

/** Reads a transactional key without waiting for its lock. */
export type ReadKey = (key: Uint8Array, signal: AbortSignal) => Promise<unknown>

/**
 * Chooses the `kv_api` for the transactional keys of a keyspace. StrataKV 0.1 serves them only as TxnKV, and TiKV only as
 * TiDB (`components/cdc/src/service.rs`, validate_kv_api).
 */
export class TxnFeedApi {
  readonly #readKey: ReadKey
  #api: KvApi = KvApi.TxnKV

  constructor(readKey: ReadKey) {
    this.#readKey = readKey
  }

  apiOf({ api }: ChangeSource): KvApi {
    return api === KvApi.TxnKV ? this.#api : api
  }

  /**
   * Handles a rejection of TxnKV, and resolves to whether a retry may succeed. A cluster with API V1 would accept TiDB too,
   * but never send a change, so a read rules that out first.
   */
  async fallBack(source: ChangeSource, signal: AbortSignal): Promise<boolean> {
    try {
      if (this.#api === KvApi.TxnKV) await this.#readKey(keyAfter(source.userRange(source.encodedRange).start), signal)
      this.#api = KvApi.TiDB
    } catch (error) {
      if (error instanceof ApiVersionMismatchError) return false
      if (!(error instanceof BackoffExhaustedError)) throw error
    }
    return true
  }
}
