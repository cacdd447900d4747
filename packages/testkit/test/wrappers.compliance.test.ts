// @module-tag slow
import type { FileSystem } from '@stratakv/core'
import { fileSystemCompliance } from '@stratakv/core/compliance'
import { createMemoryDisk } from '@stratakv/memory'
import { countingFileSystem, type FileFaultRule, faultyFileSystem, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'

const t = { describe, it, expect }

async function memoryDisk() {
  const fs = createMemoryDisk({ random: seededRandom(1) })
  await fs.createDirectory('/data')
  await fs.syncDirectory('/')
  return fs
}

/** Wraps a memory disk. A power cut happens to the disk below the wrapper. */
async function wrapped(wrap: (disk: FileSystem) => FileSystem) {
  const disk = await memoryDisk()
  return {
    fs: wrap(disk),
    root: '/data',
    dispose: async () => {},
    simulatePowerFailure: async () => disk.cloneAfterPowerFailure(),
  }
}

describe('a faulty file system without rules', () => {
  fileSystemCompliance(t, {
    create: () => wrapped((disk) => faultyFileSystem(disk, { random: seededRandom(2) })),
    exclusiveDisk: true,
    supportsPowerFailure: true,
  })
})

describe('a faulty file system whose rules match nothing', () => {
  const rule: FileFaultRule = {
    on: ['read', 'write', 'sync'],
    path: /elsewhere/,
    fault: { type: 'error', errno: 'EIO' },
  }
  fileSystemCompliance(t, {
    create: () => wrapped((disk) => faultyFileSystem(disk, { random: seededRandom(2), rules: [rule] })),
    exclusiveDisk: true,
    supportsPowerFailure: true,
  })
})

describe('a counting file system', () => {
  fileSystemCompliance(t, {
    create: () => wrapped(countingFileSystem),
    exclusiveDisk: true,
    supportsPowerFailure: true,
  })
})
