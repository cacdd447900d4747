import { emptyBytes, type Modify, type Region } from '@stratakv/core'
import { beforeEach, describe, expect, it } from 'vitest'
import { CopyTracker } from '../src/copy-tracker.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const text = (key: Uint8Array) => new TextDecoder().decode(key)
const range = (start: string, end: string) => ({ start: bytes(start), end: bytes(end) })

function region(id: number, start: string, end: string): Region {
  return { id, startKey: bytes(start), endKey: bytes(end), epoch: { confVer: 1, version: 1 }, peers: [] }
}

describe('CopyTracker', () => {
  const whole = region(1, '', '')
  let tracker: CopyTracker
  const write = (target: Region, ...keys: string[]) => {
    const changes = keys.map((key): Modify => ({ type: 'put', cf: 'default', key: bytes(key), value: emptyBytes }))
    tracker.onWrite(target, { index: 1, term: 1, changes })
  }
  const changed = () => tracker.takeDirtyKeys(100).map(text)
  const compare = (start: string, end: string) => {
    tracker.beginComparing(range(start, end))
    return tracker.endComparing(range(start, end))
  }

  beforeEach(() => {
    tracker = new CopyTracker()
    tracker.onBecomeLeader(whole, 6, true)
  })

  it('tracks writes to keys that were compared or are being compared', () => {
    write(whole, 'a')
    expect(changed()).toEqual([])
    compare('a', 'c')
    tracker.beginComparing(range('f', 'h'))
    write(whole, 'a', 'b', 'd', 'g')
    expect(changed()).toEqual(['a', 'b', 'g'])
    expect(changed()).toEqual([])
  })

  it('does not report a range as copied after it was split off, because another store may lead it', () => {
    compare('a', 'z')
    write(whole, 'b')
    tracker.onRegionChange({ type: 'split', region: region(1, 'm', ''), created: [region(2, '', 'm')] })
    expect([tracker.compared, changed()]).toEqual([[range('m', 'z')], []])
  })

  it('resets a region that another store may have led', () => {
    compare('a', 'm')
    write(whole, 'b')
    tracker.onLoseLeadership(region(1, '', 'c'))
    expect(changed()).toEqual([])
    expect(tracker.compared).toEqual([range('c', 'm')])
    tracker.beginComparing(range('m', 'p'))
    tracker.onLoseLeadership(region(1, 'n', ''))
    expect(tracker.endComparing(range('m', 'p'))).toBe(false)
    expect(tracker.compared).toEqual([range('c', 'm')])
  })

  it('keeps its state across a split', () => {
    compare('a', 'm')
    const right = region(2, 'g', '')
    tracker.onBecomeLeader(right, 6, true)
    expect(tracker.compared).toEqual([range('a', 'm')])
    write(right, 'h')
    expect(changed()).toEqual(['h'])
    tracker.onBecomeLeader(right, 8, false)
    expect(tracker.compared).toEqual([range('a', 'g')])
  })

  it('compares a deleted range again, and fences delayed copies once per leadership', () => {
    compare('a', 'm')
    const change: Modify = { type: 'delete-range', cf: 'default', ...range('b', 'd') }
    tracker.onWrite(whole, { index: 2, term: 6, changes: [change] })
    expect(tracker.nextToCompare(region(1, 'a', 'm'))).toEqual(range('b', 'd'))
    expect(tracker.beginComparing(range('m', 'z'))).toBe('first')
    expect(tracker.beginComparing(range('n', 'z'))).toBe('again')
    tracker.onLoseLeadership(whole)
    tracker.onBecomeLeader(whole, 9, false)
    expect(tracker.beginComparing(range('n', 'z'))).toBe('first')
  })

  it('requeues only keys that it still tracks', () => {
    compare('a', 'm')
    tracker.requeue([bytes('b'), bytes('x')])
    expect(changed()).toEqual(['b'])
  })
})
