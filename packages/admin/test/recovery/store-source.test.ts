import { emptyBytes, type KeyChange } from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { createLock, encodeKey, encodeLock, type Lock } from '@stratakv/mvcc'
import { expect, it } from 'vitest'
import { decideLocks } from '../../src/recovery/store-source.ts'

const [a, b, c] = [Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)]
const startTs = 10n

function lock(key: Uint8Array, fields: Partial<Lock> = {}): KeyChange {
  const base = createLock({ kind: 'delete', primary: a, startTs, ttlMs: 1, useAsyncCommit: true, minCommitTs: 11n })
  return { type: 'put', cf: 'lock', key: encodeKey(key), value: encodeLock({ ...base, ...fields }) }
}

const primary = lock(a, { secondaries: [b, c] })

it.each([
  ['committed', 'all its keys are locked', [primary, lock(b), lock(c)]],
  ['committed', 'its only key is locked', [lock(a)]],
  ['undecided', 'a secondary lock is missing', [primary, lock(b)]],
  ['undecided', 'the primary lock is missing', [lock(b), lock(c)]],
  ['undecided', 'it fell back to two-phase commit', [primary, lock(b), lock(c, { useAsyncCommit: false })]],
] as const)('an async-commit transaction in a stopped store is %s if %s', async (outcome, _, locks) => {
  const engine = createMemoryEngine()
  await engine.write(locks, { sync: false })
  const outcomes = await decideLocks(engine, [{ start: emptyBytes, end: emptyBytes }])
  expect([...outcomes[outcome]]).toEqual([startTs])
})
