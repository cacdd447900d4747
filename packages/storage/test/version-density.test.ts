import { describe, expect, it } from 'vitest'
import { VersionDensity } from '../src/version-density.ts'

describe('version density', () => {
  it('follows what scans have found', () => {
    const density = new VersionDensity()
    expect(density.estimateEntryCount(100)).toBe(100)
    for (let scan = 0; scan < 100; scan++) density.recordScan(300, 100)
    // A tenth more older versions than were found, because the next keys may have more.
    expect(density.estimateEntryCount(100)).toBe(320)
    for (let scan = 0; scan < 100; scan++) density.recordScan(100, 100)
    expect(density.estimateEntryCount(100)).toBe(101)
  })

  it('ignores scans of only a few keys', () => {
    const density = new VersionDensity()
    density.recordScan(1000, 1)
    expect(density.estimateEntryCount(1)).toBe(1)
  })
})
