import { describe, expect, it } from 'vitest'
import { bytes, text } from './memory-kv.ts'
import { plainChecksum } from './plain-checksum.ts'
import { type RawFixture, rawFixture, rawModes } from './raw-modes.ts'

async function fill({ storage, context, key }: RawFixture, names: string): Promise<void> {
  const pairs = [...names].map((name) => ({ key: key(name), value: bytes(name.toUpperCase()) }))
  await storage.raw.batchPut({ context, pairs })
}

describe.each(rawModes)('raw commands of $name', (mode) => {
  it('return the last value put until it is deleted', async () => {
    const { storage, at } = await rawFixture(mode)
    const { raw } = storage
    expect(await raw.get(at('k'))).toBeUndefined()
    for (const value of ['1', '2', '']) {
      await raw.put({ ...at('k'), value: bytes(value) })
      expect(text(await raw.get(at('k')))).toBe(value)
    }
    await raw.delete(at('k'))
    expect(await raw.get(at('k'))).toBeUndefined()
    await raw.put({ ...at('k'), value: bytes('again') })
    expect(text(await raw.get(at('k')))).toBe('again')
  })

  it('handle batches of keys', async () => {
    const fixture = await rawFixture(mode)
    const { storage, context, key, at, format } = fixture
    await fill(fixture, 'abc')
    await storage.raw.batchDelete({ context, keys: [key('b'), key('x')] })
    expect(format(await storage.raw.batchGet({ context, keys: [...'cba'].map(key) }))).toEqual(['c=C', 'a=A'])
    const outcomes = await storage.raw.batchGetCommand([at('a'), at('b'), at('c')])
    expect(outcomes.map(({ value }) => text(value))).toEqual(['A', undefined, 'C'])
  })

  it('scan live keys both ways, each once', async () => {
    const fixture = await rawFixture(mode)
    const { storage, context, key, range, format } = fixture
    // More versions than a cursor passes in single steps, and a deleted key at each end.
    for (let round = 0; round < 12; round++) await fill(fixture, 'bd')
    await fill(fixture, 'abcdef')
    await storage.raw.batchDelete({ context, keys: [key('a'), key('c'), key('f')] })
    const scan = async (start: string, end: string, limit: number) =>
      format(await storage.raw.scan({ context, ...range(start, end), limit }))
    expect(await scan('', '', 9)).toEqual(['b=B', 'd=D', 'e=E'])
    expect(await scan('b', 'd', 9)).toEqual(['b=B'])
    expect(await scan('', '', 2)).toEqual(['b=B', 'd=D'])
    const back = async (start: string, end: string, limit: number) => {
      const { startKey, endKey } = range(start, end)
      const bounds = { startKey: endKey, endKey: startKey }
      return format(await storage.raw.scan({ context, ...bounds, limit, reverse: true, keyOnly: true }))
    }
    expect(await back('', '', 9)).toEqual(['e=', 'd=', 'b='])
    expect(await back('b', 'd', 9)).toEqual(['b='])
    expect(await back('', '', 2)).toEqual(['e=', 'd='])
    const ranges = [range('a', 'd'), range('d', '')].map(({ startKey, endKey }) => ({ start: startKey, end: endKey }))
    expect(format(await storage.raw.batchScan({ context, ranges, eachLimit: 1 }))).toEqual(['b=B', 'd=D'])
  })

  it('delete a range with all its versions', async () => {
    const fixture = await rawFixture(mode)
    const { storage, context, at, range, format } = fixture
    await fill(fixture, 'abcd')
    await fill(fixture, 'abcd')
    await storage.raw.deleteRange({ context, ...range('b', 'd') })
    expect(await storage.raw.get(at('b'))).toBeUndefined()
    expect(format(await storage.raw.scan({ context, ...range('', ''), limit: 9 }))).toEqual(['a=A', 'd=D'])
  })

  it('swap only if the value matches', async () => {
    const { storage, at } = await rawFixture(mode)
    const swap = (previousValue: Uint8Array | undefined, value: string) =>
      storage.raw.compareAndSwap({ ...at('k'), value: bytes(value), previousValue })
    expect(await swap(bytes(''), '1')).toEqual({ succeeded: false, previousValue: undefined })
    expect(await swap(undefined, '1')).toEqual({ succeeded: true, previousValue: undefined })
    expect(await swap(undefined, '2')).toEqual({ succeeded: false, previousValue: bytes('1') })
    expect(await swap(bytes('1'), '2')).toEqual({ succeeded: true, previousValue: bytes('1') })
    await storage.raw.delete({ ...at('k'), forCas: true })
    expect(await swap(undefined, '3')).toEqual({ succeeded: true, previousValue: undefined })
  })

  it('RawChecksum covers the right keys when each range bound is a key followed by a zero byte', async () => {
    const fixture = await rawFixture(mode)
    const { storage, context, key } = fixture
    await fill(fixture, 'abc')
    const { crc64 } = plainChecksum()
    const sum = await storage.raw.checksum({ context, ranges: [{ start: key('a\0'), end: key('b\0') }] })
    expect(sum).toMatchObject({ totalKvCount: 1, checksum: crc64(bytes('B'), crc64(key('b'))) })
  })

  it('checksum live pairs in their client encoding', async () => {
    const fixture = await rawFixture(mode)
    const { storage, context, key, at, range } = fixture
    await fill(fixture, 'ab')
    await fill(fixture, 'abc')
    await storage.raw.delete(at('c'))
    const { crc64 } = plainChecksum()
    const crcOf = (name: string) => crc64(bytes(name.toUpperCase()), crc64(key(name)))
    const { startKey: start, endKey: end } = range('', '')
    expect(await storage.raw.checksum({ context, ranges: [{ start, end }] })).toEqual({
      checksum: crcOf('a') ^ crcOf('b'),
      totalKvCount: 2,
      totalBytes: 2 * (mode.prefix.length + 2),
    })
  })
})

describe.each(rawModes.filter(({ name }) => name !== 'V1'))('raw values of $name with a TTL', (mode) => {
  it('are invisible to every command from the second in which they expire', async () => {
    const fixture = await rawFixture(mode)
    const { storage, clock, context, key, at, range } = fixture
    const { raw } = storage
    const pairs = ['brief', 'long', 'eternal'].map((name) => ({ key: key(name), value: bytes(name) }))
    await raw.batchPut({ context, pairs, ttlsSeconds: [2, 5, 0] })
    await clock.advance(1_000)
    expect([await raw.getKeyTtl(at('brief')), await raw.getKeyTtl(at('eternal'))]).toEqual([1, 0])
    expect(text(await raw.get(at('brief')))).toBe('brief')
    await clock.advance(1_000)
    expect(await raw.get(at('brief'))).toBeUndefined()
    expect(await raw.getKeyTtl(at('brief'))).toBeUndefined()
    expect(await raw.getKeyTtl(at('long'))).toBe(3)
    const { startKey, endKey } = range('', '')
    expect(await raw.scan({ context, startKey, endKey, limit: 2 })).toHaveLength(2)
    expect(await raw.batchGet({ context, keys: pairs.map((pair) => pair.key) })).toHaveLength(2)
    const { totalKvCount } = await raw.checksum({ context, ranges: [{ start: startKey, end: endKey }] })
    expect(totalKvCount).toBe(2)
    const swapped = await raw.compareAndSwap({ ...at('brief'), value: bytes('new'), previousValue: undefined })
    expect(swapped).toEqual({ succeeded: true, previousValue: undefined })
    expect(await raw.getKeyTtl(at('brief'))).toBe(0)
  })

  it('stay invisible even if an older value would not have expired', async () => {
    const { storage, clock, at } = await rawFixture(mode)
    await storage.raw.put({ ...at('k'), value: bytes('eternal') })
    await storage.raw.put({ ...at('k'), value: bytes('brief'), ttlSeconds: 1 })
    await clock.advance(1_000)
    expect(await storage.raw.get(at('k'))).toBeUndefined()
  })
})
