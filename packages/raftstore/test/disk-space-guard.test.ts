import type { Modify } from '@stratakv/core'
import { expect, it } from 'vitest'
import { DiskSpaceGuard, writeKindOf } from '../src/disk-space-guard.ts'

const [key, value] = [Uint8Array.of(1), Uint8Array.of(2)]
const reserveBytes = 1000

function guardWith(availableBytes: number, engineBytes = 0): DiskSpaceGuard {
  const guard = new DiskSpaceGuard({ reserveBytes, writeAmplification: 1 })
  guard.report(availableBytes, engineBytes)
  return guard
}

it('classifies writes by their changes, unless the command says what they do', () => {
  const lock: Modify = { type: 'put', cf: 'lock', key, value }
  const commit: Modify[] = [
    { type: 'put', cf: 'write', key, value },
    { type: 'delete', cf: 'lock', key },
  ]
  const kindOf = (changes: Modify[], command: { addsData?: boolean } = {}) => writeKindOf(changes, command.addsData)
  expect(kindOf([{ type: 'put', cf: 'default', key, value }])).toBe('data')
  expect(kindOf([lock])).toBe('data')
  expect(kindOf([lock], { addsData: false })).toBe('deletion')
  expect(kindOf(commit)).toBe('cleanup')
  expect(kindOf(commit, { addsData: true })).toBe('data')
  expect(kindOf([{ type: 'delete-range', cf: 'default', start: key, end: value }])).toBe('cleanup')
})

it('below the reserve, new data is rejected but writes that finish transactions or free space pass', () => {
  const guard = guardWith(reserveBytes - 1)
  expect(guard.rejectionReason('data', 1)).toMatch(/storage.reserve-space/)
  expect(guard.rejectionReason('deletion', 1)).toBeUndefined()
  expect(guard.rejectionReason('cleanup', 1)).toBeUndefined()
  guard.report(reserveBytes)
  expect(guard.rejectionReason('data', 1)).toBeUndefined()
})

it('the space for flushes and compactions comes on top of the reserve', () => {
  const engineBytes = 500
  const thresholdBytes = reserveBytes + engineBytes
  expect(guardWith(thresholdBytes - 1, engineBytes).rejectionReason('data', 1)).toMatch(
    /plus 500 for flushes and compactions/,
  )
  expect(guardWith(thresholdBytes, engineBytes).isLow).toBe(false)
})

it('every copy of the bytes written between two reports is counted', () => {
  const copyCount = 3
  const spareBytes = 1000
  const guard = new DiskSpaceGuard({ reserveBytes })
  guard.report(reserveBytes + spareBytes)
  guard.recordWrite(Math.floor(spareBytes / copyCount))
  expect(guard.isLow).toBe(false)
  guard.recordWrite(1)
  expect(guard.isLow).toBe(true)
  guard.report(reserveBytes + 700)
  expect(guard.isLow, 'after a report has replaced the estimate').toBe(false)
})

it('deletions stop at half of the reserve, and entries from leaders at three quarters', () => {
  const engineBytes = 5000
  const guard = guardWith(engineBytes + reserveBytes - 1, engineBytes)
  guard.recordWrite(reserveBytes / 2)
  expect(guard.usage).toBe('almost-full')

  guard.recordWrite(1)
  expect(guard.rejectionReason('deletion', 1)).toMatch(/run stratakv gc/)
  expect(guard.rejectionReason('cleanup', 1)).toBeUndefined()
  expect(guard.acceptsEntries).toBe(true)

  guard.recordWrite(reserveBytes / 4)
  expect(guard.acceptsEntries).toBe(false)
  guard.report(engineBytes + 0.9 * reserveBytes, engineBytes)
  expect(guard.usage, 'after the extra copies are gone').toBe('almost-full')
})

it("deletions stop when the engine's files have grown by a third of the reserve, even if the log has shrunk as much", () => {
  const engineBytes = 5000
  const availableBytes = engineBytes + reserveBytes - 1
  const guard = new DiskSpaceGuard({ reserveBytes })
  guard.report(availableBytes, engineBytes)
  guard.recordWrite(0.4 * reserveBytes)
  guard.report(availableBytes, engineBytes + 0.3 * reserveBytes)
  expect(guard.usage).toBe('almost-full')

  guard.report(availableBytes, engineBytes + 0.4 * reserveBytes)
  expect(guard.usage).toBe('already-full')
  expect(guard.acceptsEntries).toBe(true)
})

it('reclaims the extra copies of earlier deletions before it rejects one', async () => {
  const guard = guardWith(reserveBytes - 1)
  const availableAfterReclaims = [600, 590]
  guard.setReclaimer(async () => guard.report(availableAfterReclaims.shift()!))
  guard.recordWrite(450)
  await guard.reclaim()

  // This leaves 480 bytes, less than half of the reserve, until the second reclaim.
  guard.recordWrite(120)
  expect(guard.usage).toBe('already-full')
  expect(guard.mustReclaimBefore('cleanup')).toBe(false)
  expect(guard.mustReclaimBefore('deletion')).toBe(true)
  await guard.reclaim()
  expect(guard.rejectionReason('deletion', 1)).toBeUndefined()
})

it('rejects deletions at once after a reclaim has freed too little, although commits continue', async () => {
  const guard = guardWith(reserveBytes - 1)
  guard.setReclaimer(async () => guard.report(0.4 * reserveBytes))
  guard.recordWrite(0.6 * reserveBytes)
  await guard.reclaim()

  guard.recordWrite(1)
  expect(guard.mustReclaimBefore('deletion')).toBe(false)
  expect(guard.rejectionReason('deletion', 1)).toMatch(/stratakv gc/)
})

it('deletions get half of what another program has left of the reserve', () => {
  const leftBytes = 100
  const guard = guardWith(0.9 * reserveBytes)
  guard.report(leftBytes)
  expect(guard.rejectionReason('deletion', leftBytes / 10)).toBeUndefined()
  expect(guard.rejectionReason('deletion', leftBytes)).toMatch(/fewer keys at a time/)
  guard.recordWrite(leftBytes / 2 + 1)
  expect(guard.usage).toBe('already-full')
})

it('a deletion waits while the copies of earlier ones are reclaimed', async () => {
  const guard = guardWith(reserveBytes - 1)
  let finishReclaim = () => {}
  guard.setReclaimer(
    () =>
      new Promise((resolve) => {
        finishReclaim = resolve
      }),
  )
  // A reclaim starts when writes have used a quarter of the reserve.
  guard.recordWrite(0.2 * reserveBytes)
  expect(guard.mustReclaimBefore('deletion')).toBe(false)

  guard.recordWrite(0.1 * reserveBytes)
  expect(guard.mustReclaimBefore('deletion')).toBe(true)
  const reclaimed = guard.reclaim()
  finishReclaim()
  await reclaimed
  expect(guard.mustReclaimBefore('deletion'), 'even if nothing was freed').toBe(false)
})

it('a reserve of 0 rejects nothing, even if more was written than was free', () => {
  const guard = new DiskSpaceGuard({ reserveBytes: 0 })
  guard.report(1000, 5000)
  guard.recordWrite(1000)
  expect(guard.rejectionReason('data', 1)).toBeUndefined()
  expect(guard.acceptsEntries).toBe(true)
})
