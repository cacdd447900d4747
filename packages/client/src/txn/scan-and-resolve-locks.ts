import { compareBytes, type KeyRange, type Timestamp } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { keyAfter } from '../bytes.ts'
import type { CallScope } from '../call-scope.ts'
import { txnCommands } from './commands.ts'
import { extractKeyError } from './key-error.ts'
import { encodeTxnRange, intersectWithRegion } from './region-boundary.ts'
import type { TxnCallOptions, TxnEnv } from './txn-env.ts'

/** Options for resolving the locks in a key range. */
export interface ResolveLocksOptions extends TxnCallOptions {
  /** Number of locks fetched per request. Default: 1,024. */
  readonly pageSize?: number | undefined
  /**
   * Also aborts the transactions that are still alive, and removes locks that cannot be resolved because their client
   * violated the protocol. Only the transactions of such a client can lose their atomicity. Default: false.
   */
  readonly force?: boolean | undefined
}

/** Matches the scan-lock limit of client-go's GC. */
const defaultLockPageSize = 1024

/** How many locks were resolved, and how many belong to transactions that are still alive. */
export interface ResolveLocksResult {
  readonly resolvedCount: number
  /** Number of locks that were not resolved because their transactions are still alive. */
  readonly aliveCount: number
  /**
   * Start timestamp of the oldest transaction that is still alive. The GC safe point must stay below it, so that the
   * snapshots of the live transactions are preserved.
   */
  readonly oldestAliveStartTs: Timestamp | undefined
}

export const resolveLocksKind = { name: 'txn_resolve_locks', isWrite: false }

/**
 * Scans the regions of a range and resolves the locks of finished or expired transactions that started at or before
 * `maxTs`.
 */
export class ScanAndResolveLocks {
  readonly #env: TxnEnv
  readonly #maxTs: Timestamp
  readonly #options: ResolveLocksOptions
  #resolvedCount = 0
  #aliveCount = 0
  #oldestAliveStartTs: Timestamp | undefined

  constructor(env: TxnEnv, maxTs: Timestamp, options: ResolveLocksOptions) {
    this.#env = env
    this.#maxTs = maxTs
    this.#options = options
  }

  async run(range: KeyRange): Promise<ResolveLocksResult> {
    const { start, end } = encodeTxnRange(range)
    let from: Uint8Array | undefined = start
    while (from !== undefined && (end.length === 0 || compareBytes(from, end) < 0)) {
      const pageStart: Uint8Array = from
      // Each page is a separate call with its own backoff budget.
      from = await this.#env.call(resolveLocksKind, this.#options.signal, (scope) =>
        this.#resolvePage(scope, pageStart, end),
      )
    }
    return {
      resolvedCount: this.#resolvedCount,
      aliveCount: this.#aliveCount,
      oldestAliveStartTs: this.#oldestAliveStartTs,
    }
  }

  /**
   * Scans and resolves one page of locks. Resolves to the start key of the next page, or `undefined` after the last
   * page. All keys are encoded.
   */
  async #resolvePage(scope: CallScope, from: Uint8Array, end: Uint8Array): Promise<Uint8Array | undefined> {
    const limit = this.#options.pageSize ?? defaultLockPageSize
    const { regions, lockResolver } = this.#env
    const region = await regions.locateWithPrefetch(scope, from, end)
    const nextRegionStart = region.endKey.length === 0 ? undefined : region.endKey
    const range = intersectWithRegion(region, { start: from, end })
    if (range === undefined) return nextRegionStart

    const { start: startKey, end: endKey } = range
    const request = kvrpcpb.ScanLockRequest.create({ maxVersion: this.#maxTs, startKey, endKey, limit })
    const response = await regions.callRegion(scope, txnCommands.scanLock, region, request)
    if (response === 'stale-route') return from
    if (response.error !== undefined) {
      // A `locked` error refers to a lock that is still only in memory. That lock will be persisted shortly and then
      // appear in the scan, so back off and retry the page.
      if (response.error.locked === undefined) throw extractKeyError(response.error, this.#maxTs)
      await scope.backoff('txn-lock-fast', extractKeyError(response.error, this.#maxTs))
      return from
    }

    const { resolved, alive } = this.#options.force
      ? await lockResolver.resolveByForce(scope, response.locks)
      : await lockResolver.resolve(scope, response.locks)
    this.#resolvedCount += resolved
    this.#aliveCount += alive.length
    for (const { lockVersion } of alive) {
      if (this.#oldestAliveStartTs === undefined || lockVersion < this.#oldestAliveStartTs) {
        this.#oldestAliveStartTs = lockVersion
      }
    }

    if (response.locks.length >= limit) return encodeBytes(keyAfter(response.locks.at(-1)!.key))
    return nextRegionStart
  }
}
