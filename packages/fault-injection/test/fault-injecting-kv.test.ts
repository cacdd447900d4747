import {
  emptyBytes,
  FileIoError,
  type KeyChange,
  type Region,
  StoreDiskFullError,
  StoreStoppedError,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import { createMemoryEngine } from '@stratakv/memory'
import { LocalKv } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { FaultInjectingKv } from '../src/fault-injecting-kv.ts'
import type { DiskFault } from '../src/fault-rule.ts'

const [key, value] = [Uint8Array.of(1), Uint8Array.of(2)]
const put: KeyChange = { type: 'put', cf: 'default', key, value }
const context = { regionId: 2 }
const region: Region = {
  id: 2,
  startKey: emptyBytes,
  endKey: emptyBytes,
  epoch: { confVer: 1, version: 1 },
  peers: [{ id: 3, storeId: 1, role: 'voter' }],
}

function faultyKv() {
  const next: { read?: DiskFault | undefined; write?: DiskFault | undefined } = {}
  const local = new LocalKv({ engine: createMemoryEngine(), storeId: 1, regions: [region] })
  return { next, kv: new FaultInjectingKv(local, 1, (operation) => next[operation]) }
}

async function read(kv: FaultInjectingKv): Promise<Uint8Array | undefined> {
  const snapshot = await kv.snapshot(context)
  try {
    return await snapshot.get('default', key)
  } finally {
    snapshot.release()
  }
}

describe('a FaultInjectingKv', () => {
  for (const [fault, later] of [
    ['EIO', StoreStoppedError],
    ['ENOSPC', StoreDiskFullError],
  ] as const) {
    it(`fails a write with ${fault}, rejects later writes, and keeps serving reads`, async () => {
      const { kv, next } = faultyKv()
      await kv.write(context, [put])
      next.write = fault
      await expect(kv.write(context, [{ ...put, value: key }])).rejects.toBeInstanceOf(WriteOutcomeUnknownError)
      next.write = undefined
      await expect(kv.write(context, [put])).rejects.toBeInstanceOf(later)
      expect(await read(kv)).toEqual(value)
      kv.clearWriteError()
      await kv.write(context, [{ type: 'delete', cf: 'default', key }])
      expect(await read(kv)).toBeUndefined()
    })
  }

  it('fails every kind of read, and keeps accepting writes', async () => {
    const { kv, next } = faultyKv()
    const snapshot = await kv.snapshot(context)
    const iterator = snapshot.iterate('default')
    next.read = 'EIO'
    const reads = [
      () => snapshot.get('default', key),
      () => snapshot.getMany('default', [key]),
      () => snapshot.iterate('default').seekToFirst(),
      () => iterator.seek(key),
      () => iterator.seekForPrev(key),
      () => iterator.seekToLast(),
    ]
    for (const attempt of reads) expect(attempt).toThrow(FileIoError)
    await kv.write(context, [put])
    next.read = undefined
    expect(await read(kv)).toEqual(value)
    iterator.close()
    snapshot.release()
  })
})
