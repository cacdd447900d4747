import { keyspacePrefixBytes } from '@stratakv/api-v2'
import { ClosedError, compareBytes } from '@stratakv/core'
import type { TestApi } from '@stratakv/core/compliance'
import type { TikvClient } from '../src/client.ts'
import {
  CallAbortedError,
  CallRejectedError,
  InvalidArgumentError,
  KeyTooLargeError,
  ServerError,
} from '../src/errors.ts'
import type { KeyValue } from '../src/raw-options.ts'

/** A client connected to a cluster that contains no raw keys. */
export interface RawClientFixture {
  readonly client: TikvClient
  dispose(): Promise<void> | void
}

/**
 * Features of the cluster under test. If a feature is missing, the suite checks that using it fails with the expected
 * error.
 */
export interface RawClientFeatures {
  /** True if `storage.enable-ttl` is set. */
  readonly ttl: boolean
  /** True if the server implements RawChecksum. */
  readonly checksum: boolean
  /** False if the client uses a keyspace, because API V2 has no column families. Default: true. */
  readonly columnFamilies?: boolean
}

/** The client that {@link rawClientCases} tests, and its features. */
export interface RawClientCasesOptions {
  readonly supports: RawClientFeatures
  /** Called for each test. The fixture is disposed of after the test. */
  create(): Promise<RawClientFixture>
}

/** Compliance suite for the raw API. */
export function rawClientCases(t: TestApi, options: RawClientCasesOptions): void {
  const { describe, it, expect } = t
  const { supports } = options

  function test(name: string, body: (client: TikvClient) => Promise<void>): void {
    it(name, async () => {
      const fixture = await options.create()
      try {
        await body(fixture.client)
      } finally {
        await fixture.dispose()
      }
    })
  }

  describe('raw: single keys', () => {
    test('returns a stored value, and undefined for a missing key', async ({ raw }) => {
      expect(await raw.get('k')).toBe(undefined)
      await raw.put('k', 'v')
      expect(textOf(await raw.get('k'))).toBe('v')
      await raw.put('k', 'w')
      expect(textOf(await raw.get('k'))).toBe('w')
      expect(await raw.get('k\0')).toBe(undefined)
    })

    test('deletes a key, and ignores a missing one', async ({ raw }) => {
      await raw.put('k', 'v')
      await raw.delete('k')
      expect(await raw.get('k')).toBe(undefined)
      await raw.delete('k')
    })

    test('distinguishes an empty value from a missing one', async ({ raw }) => {
      await raw.put('k', '')
      expect(bytesOf(await raw.get('k'))).toEqual([])
      expect((await collect(raw.scan({}))).map(({ value }) => bytesOf(value))).toEqual([[]])
    })

    test('encodes strings as UTF-8', async ({ raw }) => {
      const key = new TextEncoder().encode('schlüssel ☂')
      await raw.put('schlüssel ☂', 'größe')
      expect(bytesOf(await raw.get(key))).toEqual(bytesOf(new TextEncoder().encode('größe')))
    })

    test('preserves all byte values', async ({ raw }) => {
      const allBytes = Uint8Array.from({ length: 256 }, (_, byte) => byte)
      await raw.put(allBytes, allBytes)
      expect(bytesOf(await raw.get(allBytes))).toEqual(bytesOf(allBytes))
    })

    test('stores 1 MiB values', async ({ raw }) => {
      const value = Uint8Array.from({ length: 1 << 20 }, (_, index) => (index * 31) & 0xff)
      await raw.put('k', value)
      expect(compareBytes((await raw.get('k'))!, value)).toBe(0)
    })

    test('accepts the empty key, which sorts first', async ({ raw }) => {
      for (const key of ['', 'a', 'b']) await raw.put(key, `of ${key}`)
      expect(textOf(await raw.get(''))).toBe('of ')
      const keysOf = async (pairs: AsyncIterable<{ readonly key: Uint8Array }>) => {
        const keys: (string | undefined)[] = []
        for await (const { key } of pairs) keys.push(textOf(key))
        return keys
      }
      expect(await keysOf(raw.scan({}, { pageSize: 1 }))).toEqual(['', 'a', 'b'])
      expect(await keysOf(raw.reverseScan({}, { pageSize: 1 }))).toEqual(['b', 'a', ''])
      await raw.delete('')
      expect(await raw.get('')).toBeUndefined()
    })

    test('rejects an oversized key with KeyTooLargeError', async ({ raw }) => {
      const error = await rejectionOf(raw.put('k'.repeat(20_000), 'v'))
      expect(error).toBeInstanceOf(KeyTooLargeError)
      expect((error as KeyTooLargeError).keyBytes).toBe(
        20_000 + (supports.columnFamilies === false ? keyspacePrefixBytes : 0),
      )
    })

    if (supports.columnFamilies === false) {
      test('rejects column families', async ({ raw }) => {
        expect(await rejectionOf(raw.put('k', 'v', { columnFamily: 'default' }))).toBeInstanceOf(InvalidArgumentError)
        expect(await rejectionOf(raw.get('k', { columnFamily: 'write' }))).toBeInstanceOf(InvalidArgumentError)
        expect(await rejectionOf(raw.deleteRange({ prefix: 'k' }, { columnFamily: 'write' }))).toBeInstanceOf(
          InvalidArgumentError,
        )
      })
      return
    }

    test('isolates column families', async ({ raw }) => {
      await raw.put('k', 'in default')
      await raw.put('k', 'in write', { columnFamily: 'write' })
      expect(textOf(await raw.get('k'))).toBe('in default')
      expect(textOf(await raw.get('k', { columnFamily: 'write' }))).toBe('in write')
      await raw.delete('k', { columnFamily: 'write' })
      expect(textOf(await raw.get('k'))).toBe('in default')
      expect(await rejectionOf(raw.get('k', { columnFamily: 'no-such' }))).toBeInstanceOf(ServerError)
    })
  })

  describe('raw: buffers', () => {
    test('allows the caller to reuse a buffer as soon as the call returns', async ({ raw }) => {
      const key = new TextEncoder().encode('k1')
      const value = new TextEncoder().encode('v1')
      const put = raw.put(key, value)
      key.fill(0x78)
      value.fill(0x78)
      await put
      expect(textOf(await raw.get('k1'))).toBe('v1')

      const batchKey = new TextEncoder().encode('k2')
      const batchPut = raw.batchPut([{ key: batchKey, value: batchKey }])
      batchKey.fill(0x78)
      await batchPut
      const lookupKey = new TextEncoder().encode('k2')
      const get = raw.get(lookupKey)
      lookupKey.fill(0x78)
      expect(textOf(await get)).toBe('k2')

      const start = new TextEncoder().encode('k1')
      const scan = raw.scan({ start })
      start.fill(0x78)
      expect((await collect(scan)).map(({ key }) => textOf(key))).toEqual(['k1', 'k2'])
    })

    test('returns bytes that the caller owns', async ({ raw }) => {
      await raw.put('k1', 'value 1')
      await raw.put('k2', 'value 2')
      const results = [
        await raw.get('k1'),
        ...(await raw.batchGet(['k1', 'k2'])),
        ...(await collect(raw.scan({}))).flatMap(({ key, value }) => [key, value]),
        ...(await raw.batchScan([{}], 10)).flat().flatMap(({ key, value }) => [key, value]),
        (await raw.compareAndSwap('k1', { previous: 'other', value: 'other' })).previous,
      ]
      const retained = await raw.get('k1')
      for (const bytes of results) bytes!.fill(0x78)
      expect(textOf(retained)).toBe('value 1')
      expect(textOf(await raw.get('k1'))).toBe('value 1')
      expect((await collect(raw.scan({}))).map(({ key }) => textOf(key))).toEqual(['k1', 'k2'])
      await raw.put('k1', 'changed')
      expect(textOf(retained)).toBe('value 1')
    })
  })

  describe('raw: batches', () => {
    test('returns values in request order, with missing and duplicate keys', async ({ raw }) => {
      await raw.batchPut([
        { key: 'a', value: '1' },
        { key: 'c', value: '3' },
      ])
      const found = await raw.batchGet(['c', 'b', 'a', 'c'])
      expect(found.map(textOf)).toEqual(['3', undefined, '1', '3'])
    })

    test('splits large batches', async ({ raw }) => {
      const pairs = Array.from({ length: 2000 }, (_, index) => ({
        key: `k${String(index).padStart(5, '0')}`,
        value: `${index}`.repeat(10),
      }))
      await raw.batchPut(pairs)
      const found = await raw.batchGet(pairs.map(({ key }) => key))
      expect(found.map(textOf)).toEqual(pairs.map(({ value }) => value))
      await raw.batchDelete(pairs.slice(500).map(({ key }) => key))
      expect((await collect(raw.scan({}))).length).toBe(500)
    })

    test('writes a pair that exceeds the batch size', async ({ raw }) => {
      await raw.batchPut([
        { key: 'a', value: 'x'.repeat(100_000) },
        { key: 'b', value: 'y'.repeat(100_000) },
      ])
      expect((await raw.batchGet(['a', 'b'])).map((value) => value?.length)).toEqual([100_000, 100_000])
    })

    test('accepts empty batches', async ({ raw }) => {
      expect(await raw.batchGet([])).toEqual([])
      await raw.batchPut([])
      await raw.batchDelete([])
      expect(await raw.batchScan([], 5)).toEqual([])
    })
  })

  describe('raw: ranges', () => {
    const keys = Array.from({ length: 50 }, (_, index) => `k${String(index).padStart(2, '0')}`)
    const populate = ({ raw }: TikvClient) => raw.batchPut(keys.map((key) => ({ key, value: `v${key}` })))

    test('scans in order, page by page', async (client) => {
      await populate(client)
      for (const pageSize of [1, 7, 50, 51, 10_240]) {
        const found = await collect(client.raw.scan({}, { pageSize }))
        expect(found.map(({ key }) => textOf(key))).toEqual(keys)
        expect(found.map(({ value }) => textOf(value))).toEqual(keys.map((key) => `v${key}`))
        const reversed = await collect(client.raw.reverseScan({}, { pageSize }))
        expect(reversed.map(({ key }) => textOf(key))).toEqual([...keys].reverse())
      }
    })

    test('includes the start key and excludes the end key', async (client) => {
      await populate(client)
      const range = { start: 'k10', end: 'k13' }
      expect(await keysOf(client.raw.scan(range))).toEqual(['k10', 'k11', 'k12'])
      expect(await keysOf(client.raw.reverseScan(range))).toEqual(['k12', 'k11', 'k10'])
      expect(await keysOf(client.raw.scan({ start: 'k48' }))).toEqual(['k48', 'k49'])
      expect(await keysOf(client.raw.reverseScan({ end: 'k02' }))).toEqual(['k01', 'k00'])
      expect(await keysOf(client.raw.scan({ start: 'k10\0', end: 'k12\0' }))).toEqual(['k11', 'k12'])
      expect(await keysOf(client.raw.scan({ prefix: 'k4' }))).toEqual(keys.slice(40))
      expect(await keysOf(client.raw.reverseScan({ prefix: 'k0' }))).toEqual(keys.slice(0, 10).reverse())
      expect(await keysOf(client.raw.scan({ prefix: '' }))).toEqual(keys)
      expect(await keysOf(client.raw.scan({ prefix: Uint8Array.of(0xff, 0xff) }))).toEqual([])
    })

    test('finds nothing in an empty or inverted range', async (client) => {
      await populate(client)
      for (const range of [
        { start: 'k10', end: 'k10' },
        { start: 'k20', end: 'k10' },
        { start: 'l', end: 'm' },
      ]) {
        expect(await keysOf(client.raw.scan(range))).toEqual([])
        expect(await keysOf(client.raw.reverseScan(range))).toEqual([])
        if (range.start <= range.end) await client.raw.deleteRange(range)
        else expect(await rejectionOf(client.raw.deleteRange(range))).toBeInstanceOf(InvalidArgumentError)
      }
      expect((await keysOf(client.raw.scan({}))).length).toBe(50)
    })

    test('stops when the consumer breaks', async (client) => {
      await populate(client)
      const seen: string[] = []
      for await (const { key } of client.raw.scan({}, { pageSize: 3 })) {
        seen.push(textOf(key)!)
        if (seen.length === 5) break
      }
      expect(seen).toEqual(keys.slice(0, 5))
    })

    test('omits values with keyOnly', async (client) => {
      await populate(client)
      const found = await collect(client.raw.scan({ prefix: 'k0' }, { keyOnly: true }))
      expect(found.map(({ key }) => textOf(key))).toEqual(keys.slice(0, 10))
      expect(found.every(({ value }) => value.length === 0)).toBe(true)
    })

    test('rejects an invalid page size', async ({ raw }) => {
      for (const pageSize of [0, -1, 1.5, 10_241, Number.NaN]) {
        const scan = async () => raw.scan({}, { pageSize })
        expect(await rejectionOf(scan())).toBeInstanceOf(InvalidArgumentError)
      }
    })

    test('scans several ranges with a limit for each', async (client) => {
      await populate(client)
      const found = await client.raw.batchScan(
        [{ prefix: 'k1' }, { start: 'k49' }, { prefix: 'none' }, { end: 'k01' }],
        3,
      )
      const keysFound = found.map((pairs) => pairs.map(({ key }) => textOf(key)))
      expect(keysFound).toEqual([['k10', 'k11', 'k12'], ['k49'], [], ['k00']])
    })

    test('deletes a range', async (client) => {
      await populate(client)
      await client.raw.deleteRange({ start: 'k05', end: 'k45' })
      expect(await keysOf(client.raw.scan({}))).toEqual([...keys.slice(0, 5), ...keys.slice(45)])
      await client.raw.deleteRange({}, { allowAll: true })
      expect(await keysOf(client.raw.scan({}))).toEqual([])
    })

    test(
      supports.checksum ? 'computes the checksum of a range' : 'reports that checksums are unsupported',
      async (client) => {
        await populate(client)
        if (!supports.checksum) {
          expect(await rejectionOf(client.raw.checksum({}))).toBeInstanceOf(CallRejectedError)
          return
        }
        const whole = await client.raw.checksum({})
        const left = await client.raw.checksum({ end: 'k20' })
        const right = await client.raw.checksum({ start: 'k20' })
        expect(whole.crc64Xor).toBe(left.crc64Xor ^ right.crc64Xor)
        expect(left.crc64Xor).not.toBe(right.crc64Xor)
        expect([whole.pairCount, left.pairCount, right.pairCount]).toEqual([50, 20, 30])
        expect(whole.totalBytes).toBe(left.totalBytes + right.totalBytes)
        expect(await client.raw.checksum({ start: 'x' })).toEqual({ crc64Xor: 0n, pairCount: 0, totalBytes: 0 })
      },
    )
  })

  describe('raw: compare and swap', () => {
    test('creates a missing key exactly once', async ({ raw }) => {
      expect(await raw.compareAndSwap('k', { previous: undefined, value: 'a' })).toEqual({
        swapped: true,
        previous: undefined,
      })
      const again = await raw.compareAndSwap('k', { previous: undefined, value: 'b' })
      expect([again.swapped, textOf(again.previous)]).toEqual([false, 'a'])
      expect(textOf(await raw.get('k'))).toBe('a')
    })

    test('swaps only if the previous value matches', async ({ raw }) => {
      await raw.put('k', 'a', { atomic: true })
      const mismatched = await raw.compareAndSwap('k', { previous: 'b', value: 'c' })
      expect([mismatched.swapped, textOf(mismatched.previous)]).toEqual([false, 'a'])
      const matched = await raw.compareAndSwap('k', { previous: 'a', value: 'c' })
      expect([matched.swapped, textOf(matched.previous)]).toEqual([true, 'a'])
      expect(textOf(await raw.get('k'))).toBe('c')
      const missing = await raw.compareAndSwap('none', { previous: 'a', value: 'c' })
      expect(missing).toEqual({ swapped: false, previous: undefined })
    })

    test('distinguishes an empty value from a missing one', async ({ raw }) => {
      await raw.put('k', '', { atomic: true })
      const mismatched = await raw.compareAndSwap('k', { previous: undefined, value: 'a' })
      expect([mismatched.swapped, bytesOf(mismatched.previous)]).toEqual([false, []])
      expect((await raw.compareAndSwap('k', { previous: '', value: 'a' })).swapped).toBe(true)
    })

    test('loses no concurrent increments', async ({ raw }) => {
      const increment = async () => {
        for (;;) {
          const previous = await raw.get('counter')
          const value = String(Number(textOf(previous) ?? '0') + 1)
          if ((await raw.compareAndSwap('counter', { previous, value })).swapped) return
        }
      }
      await Promise.all(Array.from({ length: 16 }, increment))
      expect(textOf(await raw.get('counter'))).toBe('16')
    })
  })

  describe('raw: TTL', () => {
    if (supports.ttl) {
      test('is set by writes and returned by getKeyTtl', async ({ raw }) => {
        await raw.put('no-ttl', 'v')
        await raw.put('an-hour', 'v', { ttlSeconds: 3600 })
        await raw.batchPut([
          { key: 'a-day', value: 'v', ttlSeconds: 86_400 },
          { key: 'no-ttl-too', value: 'v' },
        ])
        await raw.compareAndSwap('swapped', { previous: undefined, value: 'v' }, { ttlSeconds: 3600 })
        expect(await raw.getKeyTtl('no-ttl')).toBe(0)
        expect(await raw.getKeyTtl('no-ttl-too')).toBe(0)
        const expectTtl = async (key: string, seconds: number) => {
          const remainingSeconds = await raw.getKeyTtl(key)
          expect(remainingSeconds! > seconds - 100 && remainingSeconds! <= seconds).toBe(true)
        }
        await expectTtl('an-hour', 3600)
        await expectTtl('a-day', 86_400)
        await expectTtl('swapped', 3600)
        expect(await raw.getKeyTtl('none')).toBe(undefined)
      })
    } else {
      test('is rejected with the error from the server', async ({ raw }) => {
        expect(await rejectionOf(raw.put('k', 'v', { ttlSeconds: 60 }))).toBeInstanceOf(ServerError)
        expect(await rejectionOf(raw.batchPut([{ key: 'k', value: 'v', ttlSeconds: 60 }]))).toBeInstanceOf(ServerError)
        expect(await rejectionOf(raw.getKeyTtl('k'))).toBeInstanceOf(ServerError)
        expect(await raw.get('k')).toBe(undefined)
      })
    }

    test('must be a non-negative integer', async ({ raw }) => {
      for (const ttlSeconds of [-1, 0.5, Number.NaN]) {
        expect(await rejectionOf(raw.put('k', 'v', { ttlSeconds }))).toBeInstanceOf(InvalidArgumentError)
      }
    })
  })

  describe('raw: cancellation', () => {
    test('aborts calls through their signal', async ({ raw }) => {
      const signal = AbortSignal.abort(new Error('enough'))
      const calls = [
        raw.get('k', { signal }),
        raw.put('k', 'v', { signal }),
        raw.batchGet(['k'], { signal }),
        raw.batchPut([{ key: 'k', value: 'v' }], { signal }),
        raw.deleteRange({ prefix: 'k' }, { signal }),
        collect(raw.scan({}, { signal })),
        raw.compareAndSwap('k', { previous: undefined, value: 'v' }, { signal }),
      ]
      for (const error of await Promise.all(calls.map(rejectionOf))) expect(error).toBeInstanceOf(CallAbortedError)
      expect(await raw.get('k')).toBe(undefined)
    })

    test('rejects calls after the client is closed', async (client) => {
      await client.raw.put('k', 'v')
      await client.close()
      await client.close()
      expect(await rejectionOf(client.raw.get('k'))).toBeInstanceOf(ClosedError)
      expect(await rejectionOf(collect(client.raw.scan({})))).toBeInstanceOf(ClosedError)
    })
  })
}

async function collect(pairs: AsyncIterable<KeyValue>): Promise<KeyValue[]> {
  const all: KeyValue[] = []
  for await (const pair of pairs) all.push(pair)
  return all
}

async function keysOf(pairs: AsyncIterable<KeyValue>): Promise<(string | undefined)[]> {
  return (await collect(pairs)).map(({ key }) => textOf(key))
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes && new TextDecoder().decode(bytes)
}

function bytesOf(bytes: Uint8Array | undefined): number[] {
  return [...bytes!]
}

/** The error that a promise rejects with; `undefined` when it does not reject. */
function rejectionOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  )
}
