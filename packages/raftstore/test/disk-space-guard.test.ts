import type { Modify } from '@stratakv/core'
import { expect, it } from 'vitest'
import { DiskSpaceGuard, writeKindOf } from '../src/disk-space-guard.ts'

const [key, value] = [Uint8Array.of(1), Uint8Array.of(2)]

function guardWith(availableBytes: number, engineBytes = 0): DiskSpaceGuard {
  const guard = new DiskSpaceGuard({ reserveBytes: 1000, writeAmplification: 1 })
  guard.report(availableBytes, engineBytes)
  return guard
}

it('classifies writes by their changes, unless the command says what they do', () => {
  const lock: Modify = { type: 'put', cf: 'lock', key, value }
  const commit: Modify[] = [
    { type: 'put', cf: 'write', key, value },
    { type: 'delete', cf: 'lock', key },
  ]
  expect(writeKindOf([{ type: 'put', cf: 'default', key, value }], undefined)).toBe('data')
  expect(writeKindOf([lock], undefined)).toBe('data')
  expect(writeKindOf([lock], false)).toBe('deletion')
  expect(writeKindOf(commit, undefined)).toBe('cleanup')
  expect(writeKindOf(commit, true)).toBe('data')
  expect(writeKindOf([{ type: 'delete-range', cf: 'default', start: key, end: value }], undefined)).toBe('cleanup')
})

it('below the reserve, new data is rejected but writes that finish transactions or free space pass', () => {
  const guard = guardWith(999)
  expect(guard.rejectionReason('data', 1)).toMatch(/storage.reserve-space/)
  expect(guard.rejectionReason('deletion', 1)).toBeUndefined()
  expect(guard.rejectionReason('cleanup', 1)).toBeUndefined()
  guard.report(1000)
  expect(guard.rejectionReason('data', 1)).toBeUndefined()
})

it('the space for flushes and compactions comes on top of the reserve', () => {
  expect(guardWith(1499, 500).rejectionReason('data', 1)).toMatch(/plus 500 for flushes and compactions/)
  expect(guardWith(1500, 500).isLow).toBe(false)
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

it('deletions stop at half of the reserve, and entries from leaders at three quarters', () => {
  const guard = guardWith(5999, 5000)
  guard.recordWrite(500)
  expect(guard.usage).toBe('almost-full')

  guard.recordWrite(1)
  expect(guard.rejectionReason('deletion', 1)).toMatch(/run stratakv gc/)
  expect(guard.rejectionReason('cleanup', 1)).toBeUndefined()
  expect(guard.acceptsEntries).toBe(true)

  guard.recordWrite(250)
  expect(guard.acceptsEntries).toBe(false)
  guard.report(5900, 5000)
  expect(guard.usage, 'after the extra copies are gone').toBe('almost-full')
})

it("deletions stop when the engine's files have grown by a third of the reserve, even if the log has shrunk as much", () => {
  const guard = new DiskSpaceGuard({ reserveBytes: 1000 })
  guard.report(5999, 5000)
  guard.recordWrite(400)
  guard.report(5999, 5300)
  expect(guard.usage).toBe('almost-full')

  guard.report(5999, 5400)
  expect([guard.usage, guard.acceptsEntries]).toEqual(['already-full', true])
})

it('reclaims the extra copies of earlier deletions before it rejects one', async () => {
  const guard = new DiskSpaceGuard({ reserveBytes: 1000, writeAmplification: 1 })
  const reclaimed = [600, 590]
  guard.setReclaimer(async () => guard.report(reclaimed.shift()!))
  guard.report(999)
  guard.recordWrite(450)
  await guard.reclaim()

  guard.recordWrite(120)
  expect(guard.usage).toBe('already-full')
  expect(guard.mustReclaimBefore('cleanup')).toBe(false)
  expect(guard.mustReclaimBefore('deletion')).toBe(true)
  await guard.reclaim()
  expect(guard.rejectionReason('deletion', 1)).toBeUndefined()
})

it('rejects deletions at once after a reclaim has freed too little, although commits continue', async () => {
  const guard = new DiskSpaceGuard({ reserveBytes: 1000, writeAmplification: 1 })
  guard.setReclaimer(async () => guard.report(400))
  guard.report(999)
  guard.recordWrite(600)
  await guard.reclaim()

  guard.recordWrite(1)
  expect(guard.mustReclaimBefore('deletion')).toBe(false)
  expect(guard.rejectionReason('deletion', 1)).toMatch(/stratakv gc/)
})

it('deletions get half of what another program has left of the reserve', () => {
  const guard = guardWith(900)
  guard.report(100)
  expect(guard.rejectionReason('deletion', 10)).toBeUndefined()
  expect(guard.rejectionReason('deletion', 100)).toMatch(/fewer keys at a time/)
  guard.recordWrite(51)
  expect(guard.usage).toBe('already-full')
})

it('a deletion waits while the copies of earlier ones are reclaimed', async () => {
  const guard = guardWith(999)
  let finishReclaim = () => {}
  guard.setReclaimer(
    () =>
      new Promise((resolve) => {
        finishReclaim = resolve
      }),
  )
  guard.recordWrite(200)
  expect(guard.mustReclaimBefore('deletion')).toBe(false)

  guard.recordWrite(100)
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
