import { memoryLocksCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { openLockedRegions } from './support/locked-regions.ts'

const t = { describe, it, expect }

describe('a region with a limit', () => {
  memoryLocksCompliance(t, {
    create: () => ({ locks: openLockedRegions({ maxRegionBytes: 2_000 }).locksOf(1), overflowCount: 60 }),
  })
})

describe('a store with a limit', () => {
  memoryLocksCompliance(t, {
    create: () => ({ locks: openLockedRegions({ maxTotalBytes: 2_000 }).locksOf(1), overflowCount: 60 }),
  })
})
