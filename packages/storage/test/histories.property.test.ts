// @module-tag slow
import { randomBelow } from '@stratakv/core'
import { type SeededRandom, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { writeSizeBytes } from '../src/command-admission.ts'
import type { Storage } from '../src/storage.ts'
import { withRandomDelays } from './delayed-kv.ts'
import { checkHistories } from './history-checker.ts'
import { type MemoryKv, memoryKv } from './memory-kv.ts'
import { type CommitMode, context, PercolatorClient, TestOracle, type TxnTrace } from './percolator-client.ts'
import { type ScriptedAdmission, scriptedAdmission } from './scripted-kv.ts'
import { lead, storageOn } from './storage-fixture.ts'

const keys = ['a', 'b', 'c', 'd', 'e']
const modes: readonly CommitMode[] = ['two-phase', 'async', 'one-phase']
const seeds = Array.from({ length: 12 }, (_, index) => 300 + index)

describe('snapshot isolation', () => {
  // Clients using all three commit modes encounter each other's locks, crash at any point and resolve leftover locks.
  // Between rounds the store restarts and loses its in-memory state. Finally, every read is compared with the stored
  // data.
  it.each(seeds)('holds with mixed commit modes, crashed clients and restarts, seed %i', async (seed) => {
    const random = seededRandom(seed)
    const oracle = new TestOracle()
    const kv = memoryKv()
    const admission = slowAdmission(random.fork('admission'))
    const traces: TxnTrace[] = []
    for (let round = 0; round < 3; round++) {
      const storage = await opened(kv, admission, oracle, random.fork(`kv ${round}`))
      const clients = Array.from({ length: 8 }, (_, index) => random.fork(`client ${round} ${index}`))
      await Promise.all(clients.map((rng) => run(new PercolatorClient(storage, oracle, rng), rng, traces)))
      await storage.close()
      expect(storage.concurrency.lockedKeyCount()).toBe(0)
    }
    oracle.skip(1000)
    const storage = await opened(kv, admission, oracle, random.fork('last'))
    const cleaner = new PercolatorClient(storage, oracle, random.fork('cleaner'))
    for (const key of keys) await cleaner.read(key, oracle.next())
    await checkHistories(storage, keys, traces)
    expect(admission.balanceBytes).toBe(kv.writes.reduce((sum, changes) => sum + writeSizeBytes(changes), 0))
    expect(new Set(traces.map(({ outcome }) => outcome.type))).toEqual(new Set(['committed', 'aborted', 'died']))
  })
})

/** Lets some writes wait for a few promise reactions, but none that others may wait for. */
function slowAdmission(random: SeededRandom): ScriptedAdmission {
  const admission = scriptedAdmission()
  admission.onCharge = (_bytes, _deadline, purpose) => {
    if (purpose === 'release' || randomBelow(random, 2) === 0) return 'charged'
    return Promise.resolve().then(() => 'charged')
  }
  return admission
}

/** A storage as after a restart: `max_ts` covers earlier reads only thanks to the oracle. */
async function opened(
  kv: MemoryKv,
  admission: ScriptedAdmission,
  oracle: TestOracle,
  random: SeededRandom,
): Promise<Storage> {
  const { storage } = storageOn(
    undefined,
    { latchSlotCount: 2 },
    {
      kv: withRandomDelays(kv, random),
      admission,
      placementDriver: { timestamps: async () => oracle.next() },
    },
  )
  await lead(storage, context.kv.regionId)
  return storage
}

async function run(client: PercolatorClient, random: SeededRandom, traces: TxnTrace[]): Promise<void> {
  for (let count = 0; count < 8; count++) {
    const touched = keys.filter(() => randomBelow(random, 2) === 0)
    const mode = modes[randomBelow(random, modes.length)]!
    traces.push(await client.transact(touched, (startTs) => `by ${startTs}`, mode, true))
  }
}
