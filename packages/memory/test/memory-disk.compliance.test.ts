// @module-tag slow
import { fileSystemCompliance } from '@stratakv/core/compliance'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { seededRng } from './seeded-rng.ts'

const t = { describe, it, expect }

describe('a memory disk', () => {
  fileSystemCompliance(t, {
    create: async () => mounted(createMemoryDisk({ random: seededRng(1) })),
    exclusiveDisk: true,
    supportsPowerFailure: true,
  })
})

describe('a memory disk after a power failure', () => {
  fileSystemCompliance(t, {
    create: async () => mounted(createMemoryDisk({ random: seededRng(2) }).cloneAfterPowerFailure()),
    exclusiveDisk: true,
    supportsPowerFailure: true,
  })
})

async function mounted(fs: MemoryDisk) {
  await fs.createDirectory('/data')
  await fs.syncDirectory('/')
  return { fs, root: '/data', dispose: async () => {}, simulatePowerFailure: async () => fs.cloneAfterPowerFailure() }
}
