import type { ColumnFamily } from '../src/column-family.ts'
import { ClosedError } from '../src/errors.ts'
import { toHex } from '../src/hex.ts'
import type { EngineIterator, EngineReader, IterateOptions, KeyChange, KvEngine } from '../src/kv-engine.ts'
import type { TestApi } from './test-api.ts'

/** An empty engine to test. */
export interface KvEngineFixture {
  readonly engine: KvEngine
  /** Reopens the engine's data after the test has closed the engine. */
  reopen?(): Promise<KvEngine>
  /**
   * Flips one bit in the files of the closed engine, chosen by the unsigned 32-bit number `choice`. Returns a function
   * that restores all files. Needed to test an engine that has `corrupted`.
   */
  flipBit?(choice: number): Promise<() => Promise<void>>
  /** Closes any engine that is still open, and removes its data. */
  dispose(): Promise<void>
}

/** Options for `kvEngineCompliance`. */
export interface KvEngineComplianceOptions {
  /** Called once for each test. */
  create(): Promise<KvEngineFixture>
}

export const text = (string: string): Uint8Array => Uint8Array.from(string, (character) => character.charCodeAt(0))
export const toText = (bytes: Uint8Array | undefined): string | undefined =>
  bytes === undefined ? undefined : String.fromCharCode(...bytes)
export const put = (key: string | Uint8Array, value = 'v', cf: ColumnFamily = 'default'): KeyChange => ({
  type: 'put',
  cf,
  key: typeof key === 'string' ? text(key) : key,
  value: text(value),
})
export const remove = (key: string, cf: ColumnFamily = 'default'): KeyChange => ({ type: 'delete', cf, key: text(key) })
export const unsynced = { sync: false }

/** Helpers shared by the tests of this suite. */
export interface EngineTestHelpers {
  /** Defines a test with its own engine, which is disposed of afterwards. */
  test(name: string, body: (engine: KvEngine, fixture: KvEngineFixture) => Promise<void>): void
  get(reader: EngineReader, key: string, cf?: ColumnFamily): Promise<string | undefined>
  /** Returns all keys within the bounds, read with `next`. Checks that `prev` yields the same keys in reverse. */
  scanKeys(reader: EngineReader, bounds?: IterateOptions, cf?: ColumnFamily): Promise<(string | undefined)[]>
  /** Returns the iterator's current key, or the string `invalid` if the iterator is not valid. */
  currentKey(iterator: EngineIterator): string | undefined
  /** Checks that the call throws a ClosedError, or rejects with one. */
  expectClosedError(call: () => unknown): Promise<void>
}

export function createEngineTestHelpers(t: TestApi, options: KvEngineComplianceOptions): EngineTestHelpers {
  const { it, expect } = t

  const test = (name: string, body: (engine: KvEngine, fixture: KvEngineFixture) => Promise<void>): void =>
    it(name, async () => {
      const fixture = await options.create()
      try {
        await body(fixture.engine, fixture)
      } finally {
        await fixture.dispose()
      }
    })

  const get = async (reader: EngineReader, key: string, cf: ColumnFamily = 'default') =>
    toText(await reader.get(cf, text(key)))

  const scanKeys = async (reader: EngineReader, bounds: IterateOptions = {}, cf: ColumnFamily = 'default') => {
    const iterator = reader.iterate(cf, bounds)
    const forward: string[] = []
    for (let found = await iterator.seekToFirst(); found; found = await iterator.next())
      forward.push(toHex(iterator.key))
    const backward: string[] = []
    for (let found = await iterator.seekToLast(); found; found = await iterator.prev())
      backward.push(toHex(iterator.key))
    iterator.close()
    expect(backward.reverse()).toEqual(forward)
    return forward.map((hex) => toText(Uint8Array.from(hex.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16))))
  }

  const currentKey = (iterator: EngineIterator) => (iterator.valid ? toText(iterator.key) : 'invalid')

  const expectClosedError = async (call: () => unknown) => {
    let thrown: unknown
    try {
      await call()
    } catch (error) {
      thrown = error
    }
    expect(thrown).toBeInstanceOf(ClosedError)
  }

  return { test, get, scanKeys, currentKey, expectClosedError }
}
