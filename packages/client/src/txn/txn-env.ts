import type { Clock, MaybePromise, PlacementDriver, StrataError } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import type { CallKind } from '../call-runner.ts'
import type { CallScope } from '../call-scope.ts'
import type { RegionRequests } from '../region-requests.ts'
import type { BackgroundTasks } from './background-tasks.ts'
import type { LocalCommit } from './local-commit.ts'
import type { LockBackoff } from './lock-backoff.ts'
import type { LockResolver } from './lock-resolver.ts'
import type { SafePointCache } from './safe-point-cache.ts'
import type { TxnBytes } from './txn-bytes.ts'

/** Lets the caller abort a call of the transactional API. */
export interface TxnCallOptions {
  /** Aborting ends the call with CallAbortedError. */
  readonly signal?: AbortSignal | undefined
}

export const validCallOptions = is.options<TxnCallOptions>({ signal: is.abortSignal })

/** The dependencies and caches shared by all transactions and snapshots of one client. */
export interface TxnEnv {
  readonly regions: RegionRequests
  readonly placementDriver: PlacementDriver
  readonly clock: Clock
  readonly bytes: TxnBytes
  readonly lockResolver: LockResolver
  readonly lockBackoff: LockBackoff
  /** True if keys include their keyspace prefix. */
  readonly spansKeyspaces?: boolean | undefined
  readonly safePoints: SafePointCache
  readonly localCommit?: LocalCommit | undefined
  readonly background: BackgroundTasks
  /**
   * Runs an API call with a backoff budget, a span and a latency metric. Never throws: errors from `body` become
   * rejections.
   */
  call<T>(kind: CallKind, signal: AbortSignal | undefined, body: (scope: CallScope) => MaybePromise<T>): Promise<T>
  /** Opens a scope for background work. It has the backoff budget of one call, and no span. */
  openScope(signal: AbortSignal | undefined): CallScope
  /**
   * Called when a secondary key of a committed transaction cannot be committed because its lock is gone. This indicates
   * a bug; the client itself never removes such a lock.
   */
  onLostSecondary(error: StrataError): void
}
