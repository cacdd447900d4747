import type { Modify } from '@stratakv/core'
import { expect, it } from 'vitest'
import { DiskSpaceGate } from '../src/disk-space-gate.ts'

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
  const gate = new DiskSpaceGate({ reserveBytes: 1000 })
  gate.report(999)
  for (const changes of newData) expect(gate.rejectionReason(changes)).toMatch(/storage.reserve-space/)
  for (const changes of others) expect(gate.rejectionReason(changes)).toBeUndefined()
  gate.report(1000)
  for (const changes of newData) expect(gate.rejectionReason(changes)).toBeUndefined()
})

it('every copy of the bytes written between two reports is counted', () => {
  const gate = new DiskSpaceGate({ reserveBytes: 1000 })
  gate.report(2000)
  gate.recordWrite(333)
  expect(gate.isLow).toBe(false)
  gate.recordWrite(1)
  expect(gate.isLow).toBe(true)
  gate.report(1700)
  expect(gate.isLow).toBe(false)
})

it('a reserve of 0 rejects nothing, even if more was written than was free', () => {
  const gate = new DiskSpaceGate({ reserveBytes: 0 })
  gate.report(1000)
  gate.recordWrite(1000)
  for (const changes of [...newData, ...others]) expect(gate.rejectionReason(changes)).toBeUndefined()
})
