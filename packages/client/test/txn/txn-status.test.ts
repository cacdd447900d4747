import { composeTimestamp, maxTimestamp } from '@stratakv/core'
import { Action, CheckSecondaryLocksResponse, CheckTxnStatusResponse, LockInfo } from '@stratakv/proto/kvrpcpb'
import { describe, expect, it } from 'vitest'
import { ProtocolViolationError } from '../../src/txn/errors.ts'
import { SecondaryLocks } from '../../src/txn/secondary-locks.ts'
import { isExpired, parsePrimaryStatus } from '../../src/txn/txn-status.ts'

const startTs = composeTimestamp(1000, 0)
const at = (ms: number) => composeTimestamp(ms, 0)

describe('the status from the primary key', () => {
  const lockInfo = LockInfo.create({ lockVersion: startTs, useAsyncCommit: false })
  const asyncLock = LockInfo.create({ lockVersion: startTs, useAsyncCommit: true })
  const { NoAction, TTLExpireRollback, LockNotExistRollback, MinCommitTSPushed } = Action
  const { TTLExpirePessimisticRollback, LockNotExistDoNothing } = Action
  it.each([
    ['a commit record', { commitVersion: 7n }, { type: 'committed', commitTs: 7n }],
    ['a rollback record', { action: NoAction }, { type: 'rolled-back' }],
    ['an expired lock', { action: TTLExpireRollback }, { type: 'rolled-back' }],
    ['no lock, now rolled back', { action: LockNotExistRollback }, { type: 'rolled-back' }],
    ['an expired pessimistic lock', { action: TTLExpirePessimisticRollback }, { type: 'stale-lock' }],
    ['no primary lock, for a pessimistic lock', { action: LockNotExistDoNothing }, { type: 'stale-lock' }],
    ['a live lock', { lockTtl: 500, lockInfo }, { type: 'alive', ttlLeftMs: 300, isMinCommitTsPushed: false }],
    [
      'a live lock pushed past the reader',
      { lockTtl: 500, lockInfo, action: MinCommitTSPushed },
      { type: 'alive', ttlLeftMs: 300, isMinCommitTsPushed: true },
    ],
    ['a live async-commit lock', { lockTtl: 500, lockInfo: asyncLock }, { type: 'alive', ttlLeftMs: 300 }],
    ['an expired async commit lock', { lockTtl: 100, lockInfo: asyncLock }, { type: 'async-commit' }],
  ])('%s', (_, response, word) => {
    const read = parsePrimaryStatus(CheckTxnStatusResponse.create(response), startTs, at(1200), {
      forceSyncCommit: false,
    })
    expect(read).toMatchObject(word)
  })

  it('treats an async commit lock as a regular one with forceSyncCommit', () => {
    const response = CheckTxnStatusResponse.create({ lockTtl: 100, lockInfo: asyncLock })
    const read = parsePrimaryStatus(response, startTs, at(1200), { forceSyncCommit: true })
    expect(read).toEqual({ type: 'alive', ttlLeftMs: 0, isMinCommitTsPushed: false })
  })

  it('computes the TTL as stores do, including the last millisecond', () => {
    expect(isExpired(startTs, 200, at(1200))).toBe(false)
    expect(isExpired(startTs, 199, at(1200))).toBe(true)
    expect(isExpired(startTs, 3_600_000, maxTimestamp)).toBe(true)
  })
})

describe('the status from the secondary keys', () => {
  const lock = (minCommitTs: bigint, useAsyncCommit = true) =>
    LockInfo.create({ lockVersion: startTs, useAsyncCommit, minCommitTs })
  const primary = lock(10n)
  const locked = (...locks: LockInfo[]) => CheckSecondaryLocksResponse.create({ locks })
  const committed = (commitTs: bigint) => CheckSecondaryLocksResponse.create({ commitTs })
  const missing = CheckSecondaryLocksResponse.create({})

  it.each([
    ['no secondaries', [], { type: 'committed', commitTs: 10n }],
    ['all locked', [[2, locked(lock(12n), lock(11n))]], { type: 'committed', commitTs: 12n }],
    [
      'all locked, in two regions',
      [
        [1, locked(lock(9n))],
        [1, locked(lock(30n))],
      ],
      { type: 'committed', commitTs: 30n },
    ],
    [
      'one committed',
      [
        [1, locked(lock(12n))],
        [2, committed(15n)],
      ],
      { type: 'committed', commitTs: 15n },
    ],
    [
      'one committed, received first',
      [
        [2, committed(15n)],
        [1, locked(lock(12n))],
      ],
      { type: 'committed', commitTs: 15n },
    ],
    [
      'one missing',
      [
        [1, locked(lock(12n))],
        [2, missing],
      ],
      { type: 'rolled-back' },
    ],
    [
      'an ordinary lock',
      [
        [1, locked(lock(0n, false))],
        [1, locked(lock(12n))],
      ],
      { type: 'not-async' },
    ],
    [
      'an ordinary lock, and one missing',
      [
        [1, locked(lock(0n, false))],
        [1, missing],
      ],
      { type: 'rolled-back' },
    ],
  ] as const)('%s', (_, responses, expected) => {
    const found = new SecondaryLocks(primary)
    for (const [requestedCount, response] of responses) found.add(requestedCount, response)
    expect(found.outcome()).toEqual(expected)
  })

  it('rejects contradictory responses', () => {
    const found = new SecondaryLocks(primary)
    found.add(1, committed(15n))
    expect(() => found.add(1, committed(16n))).toThrow(ProtocolViolationError)
    expect(() => found.add(1, missing)).toThrow(ProtocolViolationError)
    expect(() => new SecondaryLocks(primary).add(1, committed(9n))).toThrow(ProtocolViolationError)
    const foreign = LockInfo.create({ lockVersion: startTs + 1n, useAsyncCommit: true })
    expect(() => new SecondaryLocks(primary).add(1, locked(foreign))).toThrow(ProtocolViolationError)
  })
})
