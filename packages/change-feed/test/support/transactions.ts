import type { RegionId, Timestamp } from '@stratakv/core'
import { type Steps, wait } from '@stratakv/core'
import {
  commitKey,
  createLock,
  encodeKey,
  type KeyMutation,
  type MvccReader,
  MvccTxn,
  prewriteKey,
  rollbackLock,
  type TxnConcurrencyControl,
  withReader,
} from '@stratakv/mvcc'
import type { LocalRegions } from '@stratakv/testkit'
import { bytes } from './captured-store.ts'

export interface TestMutation {
  readonly kind: 'put' | 'delete' | 'lock'
  readonly key: string
  readonly value?: string
}

const noReaders: TxnConcurrencyControl = { updateMaxTs() {}, setMemoryLock() {} }

/** Transactions on keys of one region at a time, with the records that a store writes for them. */
export class TestTransactions {
  readonly #regions: LocalRegions
  readonly regionId: RegionId

  constructor(regions: LocalRegions, regionId: RegionId = 1) {
    this.#regions = regions
    this.regionId = regionId
  }

  prewrite(startTs: Timestamp, mutations: readonly TestMutation[]): Promise<void> {
    return this.#write(startTs, function* (reader, txn) {
      yield* prewritten(reader, txn, mutations, 'two-phase')
    })
  }

  /** Commits in one phase. */
  commitOnePhase(startTs: Timestamp, commitTs: Timestamp, mutations: readonly TestMutation[]): Promise<void> {
    return this.#write(startTs, function* (reader, txn) {
      yield* prewritten(reader, txn, mutations, 'one-phase')
      txn.commitDeferred(commitTs)
    })
  }

  /** Acquires persisted pessimistic locks. */
  lock(startTs: Timestamp, keys: readonly string[]): Promise<void> {
    const txn = new MvccTxn(startTs)
    for (const key of keys) {
      const lock = { kind: 'pessimistic', primary: bytes(key), startTs, ttlMs: 1000, forUpdateTs: startTs } as const
      txn.putLock(encodeKey(bytes(key)), createLock(lock))
    }
    return this.#regions.write({ regionId: this.regionId }, txn.changes)
  }

  commit(startTs: Timestamp, commitTs: Timestamp, keys: readonly string[]): Promise<void> {
    return this.#write(startTs, function* (reader, txn) {
      for (const key of keys) yield* commitKey(reader, txn, encodeKey(bytes(key)), commitTs)
    })
  }

  rollback(startTs: Timestamp, keys: readonly string[]): Promise<void> {
    return this.#write(startTs, function* (reader, txn) {
      for (const key of keys) {
        const lock = yield* wait(reader.loadLock(encodeKey(bytes(key))))
        yield* rollbackLock(reader, txn, encodeKey(bytes(key)), lock!, false)
      }
    })
  }

  async #write(startTs: Timestamp, change: (reader: MvccReader, txn: MvccTxn) => Steps<void>): Promise<void> {
    const txn = new MvccTxn(startTs)
    const snapshot = this.#regions.snapshot({ regionId: this.regionId })
    await withReader(snapshot, undefined, (reader) => change(reader, txn))
    snapshot.release()
    if (!txn.isEmpty) await this.#regions.write({ regionId: this.regionId }, txn.changes)
  }
}

function* prewritten(
  reader: MvccReader,
  txn: MvccTxn,
  mutations: readonly TestMutation[],
  type: 'two-phase' | 'one-phase',
): Steps<void> {
  const { startTs } = txn
  for (const { kind, key, value } of mutations) {
    const existing = yield* wait(reader.loadLock(encodeKey(bytes(key))))
    const isPessimisticLock = existing?.kind === 'pessimistic'
    const mutation: KeyMutation = {
      kind,
      key: encodeKey(bytes(key)),
      value: bytes(value ?? ''),
      assertion: 'none',
      isPessimisticLock,
    }
    const properties = {
      startTs,
      primary: bytes(mutations[0]!.key),
      lockTtlMs: 1000,
      txnSize: mutations.length,
      minCommitTs: 0n,
      mode: isPessimisticLock
        ? ({ type: 'pessimistic', forUpdateTs: startTs, isRetryRequest: false } as const)
        : ({ type: 'optimistic', skipsConstraintCheck: false } as const),
      assertionLevel: 'off',
      commitKind: type,
    } as const
    yield* prewriteKey(reader, txn, properties, noReaders, mutation, undefined)
  }
}
