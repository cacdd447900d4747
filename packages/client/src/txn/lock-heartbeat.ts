import type { Instant, Timer } from '@stratakv/core'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { txnCommands } from './commands.ts'
import { managedLockTtlMs, maxTransactionAgeMs, minLockTtlMs } from './commit-plan.ts'
import type { CommittingTxn } from './committing-txn.ts'
import type { TxnEnv } from './txn-env.ts'

/**
 * Extends the TTL of the primary lock while the client is alive, because other clients roll back a transaction whose
 * lock has expired. Most transactions commit before the first heartbeat. Responses are ignored: a failed heartbeat is
 * followed by the next one, and the commit detects a lost lock.
 */
export class LockHeartbeat {
  readonly #env: TxnEnv
  readonly #txn: CommittingTxn
  readonly #primary: Uint8Array
  readonly #renewedTtlMs: number
  /**
   * Created lazily by the first heartbeat, which most transactions never send. This matters because aborting an
   * AbortController costs more CPU than all the other work of a small transaction.
   */
  #abortController: AbortController | undefined
  #timer: Timer | undefined

  /** `lockTtlMs` is the lock's initial TTL. The first heartbeat is sent well before it expires, and each leaves it `renewedTtlMs`. */
  constructor(
    env: TxnEnv,
    txn: CommittingTxn,
    primary: Uint8Array,
    lockTtlMs = minLockTtlMs,
    renewedTtlMs = managedLockTtlMs,
  ) {
    this.#renewedTtlMs = renewedTtlMs
    this.#env = env
    this.#txn = txn
    this.#primary = primary
    this.#schedule(lockTtlMs / 2)
  }

  stop(): void {
    this.#timer?.cancel()
    this.#abortController?.abort()
  }

  #schedule(delayMs: number): void {
    this.#timer = this.#env.clock.after(delayMs, () => this.#onTimer(this.#env.clock.now()))
  }

  #onTimer(now: Instant): void {
    const ageMs = now - this.#txn.beganAt
    if (ageMs > maxTransactionAgeMs) return
    // Schedule the next heartbeat first, so that a hung request does not block later heartbeats.
    this.#schedule(this.#renewedTtlMs / 2)
    void this.#send(Math.ceil(ageMs) + this.#renewedTtlMs).catch(() => {})
  }

  async #send(adviseLockTtl: number): Promise<void> {
    const request = kvrpcpb.TxnHeartBeatRequest.create({
      primaryLock: this.#primary,
      startVersion: this.#txn.startTs,
      adviseLockTtl,
    })
    this.#abortController ??= new AbortController()
    const scope = this.#env.openScope(this.#abortController.signal)
    await this.#env.regions.callKey(scope, txnCommands.txnHeartBeat, encodeBytes(this.#primary), request)
  }
}
