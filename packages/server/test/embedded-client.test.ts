// @module-tag slow

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClosedError } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { internalsOf } from '@stratakv/server/internal'
import { describe, expect, it } from 'vitest'
import { bytes, rawGet, rawPut, serveTestNode } from './support/test-node.ts'

const inMemory = { config: { 'storage.engine': 'memory' } } as const
const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

/** Moves an amount between two accounts that start with 100 each. */
async function transfer(node: StorageNode, amount: number): Promise<void> {
  await node.txn(async (txn) => {
    const [from, to] = (await txn.batchGet(['from', 'to'])).map((value) => Number(text(value) ?? 100))
    txn.put('from', `${from! - amount}`)
    txn.put('to', `${to! + amount}`)
  })
}

describe('the embedded client', () => {
  it('supports raw calls, transactions and snapshots without a socket', async () => {
    await using node = await StorageNode.open(inMemory)
    await node.raw.put('city', 'Ulm')
    expect(text(await node.raw.get('city'))).toBe('Ulm')
    const before = await node.snapshot()
    await Promise.all(Array.from({ length: 20 }, () => transfer(node, 1)))
    const after = await node.snapshot()
    expect(text(await after.get('from'))).toBe('80')
    expect(text(await after.get('to'))).toBe('120')
    expect(await before.get('from')).toBeUndefined()
    await using txn = await node.begin()
    txn.put('from', '0')
    await txn.rollback()
    expect(text(await (await node.snapshot()).get('from'))).toBe('80')
  })

  it('shares its data with network clients, even if the ports are opened later', async () => {
    await using served = await serveTestNode()
    await served.node.raw.put('a', 'from inside')
    expect(await rawGet(served.store, served.route, 'a')).toBe('from inside')
    await rawPut(served.store, served.route, 'b', 'from outside')
    expect(text(await served.node.raw.get('b'))).toBe('from outside')
  })

  it('finishes and persists its commits on close', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'strata-embedded-'))
    try {
      const [txnCount, keysPerTxn] = [5, 50]
      const first = await StorageNode.open({ dataDir })
      await Promise.all(
        Array.from({ length: txnCount }, (_, index) =>
          first.txn((txn) => {
            for (let key = 0; key < keysPerTxn; key++) txn.put(`${index} ${key}`, 'kept')
          }),
        ),
      )
      await first.close()
      await using second = await StorageNode.open({ dataDir })
      let count = 0
      for await (const { value } of (await second.snapshot()).scan()) if (text(value) === 'kept') count++
      expect(count).toBe(txnCount * keysPerTxn)
      const region = await second.placementDriver.regionByKey(bytes(''))
      const locks = await internalsOf(second.store).storage.scanLock({
        context: { kv: { regionId: region!.region.id } },
        startKey: bytes(''),
        endKey: bytes(''),
        maxVersion: 2n ** 63n,
        limit: 0,
      })
      expect(locks).toEqual([])
    } finally {
      await rm(dataDir, { recursive: true })
    }
  })

  it('throws ClosedError after close, whether or not it was used before', async () => {
    for (const isUsedBefore of [true, false]) {
      const node = await StorageNode.open(inMemory)
      if (isUsedBefore) await node.raw.put('a', '1')
      await node.close()
      await expect(Promise.resolve().then(() => node.raw.get('a'))).rejects.toBeInstanceOf(ClosedError)
      await expect(Promise.resolve().then(() => node.txn(() => {}))).rejects.toBeInstanceOf(ClosedError)
      await node.close()
    }
  })
})
