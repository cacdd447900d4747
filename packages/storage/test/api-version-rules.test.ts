import { ApiVersionError, KeyModeError } from '@stratakv/core'
import { describe, expect, it } from 'vitest'
import { prewriteCommand } from '../src/commands/prewrite.ts'
import type { RequestContext } from '../src/request.ts'
import type { Storage } from '../src/storage.ts'
import { bytes } from './memory-kv.ts'
import { rawFixture, rawModes } from './raw-modes.ts'

/** A call with one key, and with the range from that key to the end of its mode. */
type Call = (storage: Storage, context: RequestContext, key: Uint8Array, end: Uint8Array) => unknown

const value = bytes('v')

const rawCalls: Readonly<Record<string, Call>> = {
  get: ({ raw }, context, key) => raw.get({ context, key }),
  batchGet: ({ raw }, context, key) => raw.batchGet({ context, keys: [key] }),
  batchGetCommand: ({ raw }, context, key) => raw.batchGetCommand([{ context, key }]),
  put: ({ raw }, context, key) => raw.put({ context, key, value }),
  batchPut: ({ raw }, context, key) => raw.batchPut({ context, pairs: [{ key, value }] }),
  atomicPut: ({ raw }, context, key) => raw.put({ context, key, value, forCas: true }),
  delete: ({ raw }, context, key) => raw.delete({ context, key }),
  batchDelete: ({ raw }, context, key) => raw.batchDelete({ context, keys: [key] }),
  compareAndSwap: ({ raw }, context, key) => raw.compareAndSwap({ context, key, value, previousValue: undefined }),
  scan: ({ raw }, context, startKey, endKey) => raw.scan({ context, startKey, endKey, limit: 9 }),
  batchScan: ({ raw }, context, start, end) => raw.batchScan({ context, ranges: [{ start, end }], eachLimit: 9 }),
  deleteRange: ({ raw }, context, startKey, endKey) => raw.deleteRange({ context, startKey, endKey }),
  checksum: ({ raw }, context, start, end) => raw.checksum({ context, ranges: [{ start, end }] }),
}

const txnCalls: Readonly<Record<string, Call>> = {
  get: (storage, context, key) => storage.get({ context, key, version: 9n }),
  batchGet: (storage, context, key) => storage.batchGet({ context, keys: [key], version: 9n }),
  scan: (storage, context, startKey, endKey) => storage.scan({ context, startKey, endKey, limit: 9, version: 9n }),
  deleteRange: (storage, context, startKey, endKey) => storage.deleteRange({ context, startKey, endKey }),
  prewrite: (storage, context, key) => {
    const mutations = [{ kind: 'put' as const, key, value }]
    const command = prewriteCommand({ context, mutations, primary: key, startTs: 9n, lockTtlMs: 1 })
    return storage.execute(command, { ...context, keysToCheck: [key] })
  },
  pessimisticLock: (storage, context, key) =>
    storage.lockKeys({ context, keys: [{ key }], primary: key, startTs: 9n, forUpdateTs: 9n, lockTtlMs: 1 }),
}

/** `ok`, `version` or `mode`: see the table of `check_api_version` in TiKV's src/storage/mod.rs. */
async function outcomeOf(call: () => unknown): Promise<string> {
  try {
    await call()
    return 'ok'
  } catch (error) {
    if (error instanceof ApiVersionError && error.code === 'KV:Storage:ApiVersionNotMatched') return 'version'
    if (error instanceof KeyModeError) return 'mode'
    throw error
  }
}

/** Key prefixes by client type: raw, transactional, TiDB, none. */
const keyModes = ['r', 'x', 't', 'a']
const anyKey = ['ok', 'ok', 'ok', 'ok']
const noKey = ['version', 'version', 'version', 'version']
const only = (mode: string) => keyModes.map((each) => (each === mode ? 'ok' : 'mode'))

/** What requests of V1, V1TTL, V2 and an unknown version get for a key of each mode. */
const rules = {
  V1: { raw: [anyKey, noKey, noKey, noKey], txn: [anyKey, noKey, noKey, noKey] },
  V1ttl: { raw: [anyKey, noKey, noKey, noKey], txn: [noKey, noKey, noKey, noKey] },
  V2: { raw: [noKey, noKey, only('r'), noKey], txn: [only('t'), noKey, only('x'), noKey] },
}

describe.each(rawModes)('a storage of $name', (mode) => {
  for (const [kind, calls] of [
    ['raw', rawCalls],
    ['txn', txnCalls],
  ] as const) {
    it.each(Object.entries(calls))(`accepts ${kind} %s only from compatible clients`, async (_, call) => {
      const outcomes: string[][] = []
      for (let apiVersion = 0; apiVersion <= 3; apiVersion++) {
        const ofVersion: string[] = []
        for (const first of keyModes) {
          const { storage } = await rawFixture(mode)
          const end = bytes(`${first}z`)
          const context = { kv: { regionId: 1 }, apiVersion }
          ofVersion.push(await outcomeOf(() => call(storage, context, bytes(`${first}key`), end)))
        }
        outcomes.push(ofVersion)
      }
      expect(outcomes).toEqual(rules[mode.name][kind])
    })
  }
})

it('with API V2, only a raw deletion may end at the next mode, and only with a single byte', async () => {
  const { storage } = await rawFixture(rawModes.find(({ name }) => name === 'V2')!)
  const context = { kv: { regionId: 1 }, apiVersion: 2 }
  const outcome = (call: Call, start: string, end: string) =>
    outcomeOf(() => call(storage, context, bytes(start), bytes(end)))
  expect(await outcome(rawCalls.deleteRange!, 'r', 's')).toBe('ok')
  expect(await outcome(rawCalls.deleteRange!, 'r', 's\0\0\0')).toBe('mode')
  expect(await outcome(txnCalls.deleteRange!, 'x', 'y')).toBe('mode')
  expect(await outcome(txnCalls.scan!, 'x', 'y')).toBe('ok')
})
