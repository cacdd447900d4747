import { encodeBytes } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import {
  endBoundaryOf,
  keyModeRanges,
  keyspaceIdOfOwner,
  maxKeyspaceId,
  noOwner,
  ownerEndingAt,
  ownerOfKey,
  ownerOfRange,
  ownerOfRegion,
  tenantBoundaries,
  tenantOf,
  tenantRanges,
  tidbOwner,
  widenBoundary,
} from '../src/index.ts'

const bytes = (text: string) => Uint8Array.from(text, (character) => character.charCodeAt(0))
const boundary = (text: string) => encodeBytes(bytes(text))
const range = (start: string, end: string) => ({ start: bytes(start), end: bytes(end) })
// A key of a keyspace starts with its mode, `r` for raw or `x` for transactional, and three bytes of keyspace id.
// TiDB's keys start with `m` or `t`.
const txnOwner = ownerOfKey(bytes('x\0\0\x07'))

it('lists the ranges of the modes in key order', () => {
  expect(keyModeRanges()).toEqual([range('m', 'n'), range('r', 's'), range('t', 'u'), range('x', 'y')])
  expect(keyModeRanges('raw')).toEqual([range('r', 's')])
})

describe('tenants', () => {
  it.each([
    ['r\x01\x02\x03', 0x01_0203],
    ['x\xff\xff\xffkey', maxKeyspaceId],
    ['m', 'tidb'],
    ['table', 'tidb'],
    ['x\0\0', undefined],
    ['other', undefined],
    ['', undefined],
  ])('the key %j has the tenant %s', (key, tenant) => {
    expect(tenantOf(bytes(key))).toBe(tenant)
  })

  it('have two ranges each', () => {
    expect(tenantRanges('tidb')).toEqual([range('m', 'n'), range('t', 'u')])
    expect(tenantBoundaries(maxKeyspaceId)).toEqual([
      { startKey: boundary('r\xff\xff\xff'), endKey: boundary('s\0\0\0') },
      { startKey: boundary('x\xff\xff\xff'), endKey: boundary('y\0\0\0') },
    ])
  })
})

describe('owners', () => {
  it('differ between the modes of a keyspace', () => {
    const rawOwner = ownerOfKey(bytes('r\0\0\x07'))
    expect(rawOwner).not.toBe(txnOwner)
    expect(keyspaceIdOfOwner(rawOwner)).toBe(7)
    expect(keyspaceIdOfOwner(txnOwner)).toBe(7)
    expect(keyspaceIdOfOwner(tidbOwner)).toBeUndefined()
  })

  it.each([
    ['x\0\0\x07a', 'x\0\0\x08', txnOwner],
    ['x\0\0\x08', 'x\0\0\x07a', txnOwner],
    ['x\0\0\x07', 'x\0\0\x08\0', noOwner],
    ['x\0\0\xff', 'x\0\x01', noOwner],
    ['x\0\0\x07', '', noOwner],
    ['t1', 'u', tidbOwner],
    ['m', 't', noOwner],
  ])('the range from %j to %j has the owner %i', (start, end, owner) => {
    expect(ownerOfRange({ startKey: bytes(start), endKey: bytes(end) })).toBe(owner)
  })

  it('have a region only if it ends within their keys', () => {
    const startKey = boundary('x\0\0\x07')
    expect(ownerOfRegion({ startKey, endKey: boundary('x\0\0\x08') })).toBe(txnOwner)
    expect(ownerOfRegion({ startKey, endKey: boundary('x\0\0\x08\0') })).toBe(noOwner)
  })

  it('end at the first key of the next keyspace', () => {
    expect(endBoundaryOf(txnOwner)).toEqual(boundary('x\0\0\x08'))
    expect(ownerEndingAt(boundary('x\0\0\x08'))).toBe(txnOwner)
    expect(ownerEndingAt(boundary('x\0\0\x08\0'))).toBe(noOwner)
  })
})

it.each([
  ['x\0\0\x07secret', 'x\0\0\x07', 'x\0\0\x08'],
  ['x\0\0\x07', 'x\0\0\x07', 'x\0\0\x07'],
  ['table', 't', 'u'],
])('widens the boundary %j to %j or %j', (key, start, end) => {
  expect(widenBoundary(boundary(key), 'start')).toEqual(boundary(start))
  expect(widenBoundary(boundary(key), 'end')).toEqual(boundary(end))
})
