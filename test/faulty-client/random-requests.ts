import { composeTimestamp, maxTimestamp, type Random, type Timestamp } from '@stratakv/core'
import { Mutation, Op, TxnInfo } from '@stratakv/proto/kvrpcpb'
import type { Request } from './wire-node.ts'

/**
 * Returns a well-formed request that follows no protocol. Its timestamps come from a small pool, so that transactions
 * repeat their steps and collide. A value starts with the start timestamp of its transaction.
 */
export function randomRequest(
  random: Random,
  allKeys: readonly Uint8Array[],
  timestamps: readonly Timestamp[],
  lockHolders: readonly Timestamp[],
): Request {
  const pick = <T>(items: readonly T[]) => items[random.uint32() % items.length]!
  const oneIn = (count: number) => random.uint32() % count === 0
  const ahead = (ms: number) => timestamps.at(-1)! + composeTimestamp(ms, 0)
  const ts = () => (oneIn(25) ? pick([0n, 1n, ahead(5), ahead(3_600_000), maxTimestamp]) : pick(timestamps))
  const optionalTs = () => (oneIn(2) ? ts() : 0n)
  const startVersion = lockHolders.length > 0 && !oneIn(3) ? pick(lockHolders) : ts()
  const keys = Array.from({ length: pick([1, 1, 1, 2, 3]) }, () => pick(allKeys))
  const key = keys[0]!
  const lock = {
    startVersion,
    primaryLock: pick(allKeys),
    lockTtl: pick([0, 3000, 2 ** 52]),
    minCommitTs: optionalTs(),
  }
  const value = () => Buffer.from(`${startVersion} ${random.uint32()}`.padEnd(pick([0, 300, 300])))
  const ops = [Op.Put, Op.Put, Op.Put, Op.Put, Op.Del, Op.Lock, Op.Insert, Op.CheckNotExists]

  const prewrite = (): Request => [
    'kvPrewrite',
    {
      ...lock,
      mutations: keys.map((key) => Mutation.create({ op: pick(ops), key, value: value() })),
      pessimisticActions: keys.map(() => pick([0, 1, 2])),
      forUpdateTs: optionalTs(),
      skipConstraintCheck: oneIn(2),
      tryOnePc: oneIn(4),
      useAsyncCommit: oneIn(4),
      secondaries: keys,
      maxCommitTs: oneIn(4) ? ts() : 0n,
    },
  ]
  const pessimisticLock = (): Request => [
    'kvPessimisticLock',
    {
      ...lock,
      mutations: keys.map((key) => Mutation.create({ op: Op.PessimisticLock, key })),
      forUpdateTs: ts(),
      returnValues: oneIn(2),
      wakeUpMode: pick([0, 1]),
      waitTimeout: -1,
    },
  ]
  const checkTxnStatus = (): Request => [
    'kvCheckTxnStatus',
    {
      primaryKey: key,
      lockTs: startVersion,
      callerStartTs: optionalTs(),
      currentTs: pick([ts(), maxTimestamp]),
      rollbackIfNotExist: oneIn(2),
      forceSyncCommit: oneIn(2),
      resolvingPessimisticLock: oneIn(2),
      verifyIsPrimary: oneIn(2),
    },
  ]
  const commit = (): Request => ['kvCommit', { keys, startVersion, commitVersion: ts() }]
  const other = () =>
    pick<Request>([
      ['kvBatchRollback', { keys, startVersion }],
      ['kvCleanup', { key, startVersion: ts(), currentTs: optionalTs() }],
      ['kvCheckSecondaryLocks', { keys, startVersion }],
      ['kvPessimisticRollback', { keys: pick([keys, []]), startVersion, forUpdateTs: ts() }],
      ['kvResolveLock', { keys, startVersion, commitVersion: optionalTs() }],
      ['kvResolveLock', { txnInfos: [TxnInfo.create({ txn: startVersion, status: optionalTs() })] }],
      ['kvTxnHeartBeat', { primaryLock: key, startVersion, adviseLockTtl: lock.lockTtl }],
      ['kvGet', { key, version: ts() }],
    ])
  return pick([prewrite, prewrite, prewrite, pessimisticLock, checkTxnStatus, commit, commit, other, other])()
}
