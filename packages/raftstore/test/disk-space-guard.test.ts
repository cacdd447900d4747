import type { Modify } from '@stratakv/core'
import { expect, it } from 'vitest'
import { DiskSpaceGuard } from '../src/disk-space-guard.ts'

const [key, value] = [Uint8Array.of(1), Uint8Array.of(2)]
const newData: readonly Modify[][] = [
  [{ type: 'put', cf: 'default', key, value }],
  [{ type: 'put', cf: 'lock', key, value }],
]
const others: readonly Modify[][] = [
  [
    { type: 'put', cf: 'write', key, value },
    { type: 'delete', cf: 'lock', key },
  ],
  [{ type: 'delete-range', cf: 'default', start: key, end: value }],
]

it('below the reserve, new data is rejected but writes that finish transactions or free space pass', () => {
  const guard = new DiskSpaceGuard({ reserveBytes: 1000 })
  guard.report(999)
  for (const changes of newData) expect(guard.rejectionReason(changes)).toMatch(/storage.reserve-space/)
  for (const changes of others) expect(guard.rejectionReason(changes)).toBeUndefined()
  guard.report(1000)
  for (const changes of newData) expect(guard.rejectionReason(changes)).toBeUndefined()
})

it('every copy of the bytes written between two reports is counted', () => {
  const guard = new DiskSpaceGuard({ reserveBytes: 1000 })
  guard.report(2000)
  guard.recordWrite(333)
  expect(guard.isLow).toBe(false)
  guard.recordWrite(1)
  expect(guard.isLow).toBe(true)
  guard.report(1700)
  expect(guard.isLow).toBe(false)
})

it('a reserve of 0 rejects nothing, even if more was written than was free', () => {
  const guard = new DiskSpaceGuard({ reserveBytes: 0 })
  guard.report(1000)
  guard.recordWrite(1000)
  for (const changes of [...newData, ...others]) expect(guard.rejectionReason(changes)).toBeUndefined()
})
