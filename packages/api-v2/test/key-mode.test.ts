import { emptyBytes, KeyModeError } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { keyModeOf, rangeModeOf } from '../src/key-mode.ts'
import { keyspaceKey, keyspaceRange, maxKeyspaceId, splitKeyspaceKey } from '../src/keyspace.ts'
import { v2 } from '../src/v2.ts'

const ascii = (text: string) => new TextEncoder().encode(text)
const range = (start: string, end: string) => ({ start: ascii(start), end: ascii(end) })

describe('key modes', () => {
  it.each([
    ['r\0a', 'raw'],
    ['x', 'txn'],
    ['m_a', 'tidb'],
    ['t_a', 'tidb'],
    ['', undefined],
    ['usertable:1', undefined],
    ['s', undefined],
  ])('of the key %j: %s', (key, mode) => {
    expect(keyModeOf(ascii(key))).toBe(mode)
    if (key !== '') expect(keyModeOf(encodeBytes(ascii(key)))).toBe(mode)
  })

  it.each([
    ['r\0a', 'r\0z', 'raw'],
    ['r', 's', 'raw'],
    ['r\0a', 'sa', undefined],
    ['t_a', 'ua', undefined],
    ['t', 'u', 'tidb'],
    ['m', 'u', undefined],
    ['r\0z', 'r\0a', 'raw'],
    ['s', 't', undefined],
  ])('of the range from %j to %j: %s', (start, end, mode) => {
    expect(rangeModeOf(range(start, end))).toBe(mode)
    expect(rangeModeOf({ start: encodeBytes(ascii(start)), end: encodeBytes(ascii(end)) })).toBe(mode)
  })

  it('an unbounded range has none', () => {
    expect(rangeModeOf({ start: ascii('r'), end: emptyBytes })).toBe(undefined)
    expect(rangeModeOf({ start: emptyBytes, end: ascii('r') })).toBe(undefined)
  })

  it('the full range of a keyspace has one, including the last keyspace', () => {
    for (const id of [0, 1, maxKeyspaceId]) {
      expect(rangeModeOf(keyspaceRange('txn', id))).toBe('txn')
      expect(rangeModeOf(keyspaceRange('raw', id))).toBe('raw')
    }
  })

  it('rejects keys of other modes with the messages that clients match', () => {
    const version = v2()
    const [v1Request, v2Request] = [0, 2]
    const [tidbKey, txnKey] = [ascii('t_a'), ascii('x\0\0\0a')]
    expect(() => version.checkKeys(v2Request, 'raw', 'raw_get', [tidbKey])).toThrow(
      'Key mode mismatched with the request mode, cmd: raw_get, storage: V2, key: 745F61',
    )
    expect(() => version.checkRanges(v2Request, 'raw', 'raw_scan', [{ start: ascii('r'), end: emptyBytes }])).toThrow(
      'Key mode mismatched with the request mode, cmd: raw_scan, storage: V2, range: (Some("72"), None)',
    )
    expect(() => version.checkKeys(v1Request, 'txn', 'prewrite', [txnKey])).toThrow(KeyModeError)
    expect(() => version.checkKeys(v2Request, 'txn', 'prewrite', [tidbKey])).toThrow(KeyModeError)
    expect(() => version.rawColumnFamily('default')).toThrow('cf is deprecated in API V2, cf name: default')
  })
})

describe('keyspaces', () => {
  it('round-trip a key', () => {
    for (const keyspaceId of [0, 1, 256, 65_536, maxKeyspaceId]) {
      const userKey = ascii('key')
      expect(splitKeyspaceKey(keyspaceKey('txn', keyspaceId, userKey))).toEqual({ mode: 'txn', keyspaceId, userKey })
    }
  })

  it('detect a key outside any keyspace', () => {
    for (const key of ['', 'r\0\0', 't\0\0\0a']) expect(splitKeyspaceKey(ascii(key))).toBe(undefined)
  })
})
