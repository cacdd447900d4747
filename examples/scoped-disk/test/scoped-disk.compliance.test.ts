// @module-tag slow
import { systemRandom } from '@stratakv/core'
import { fileSystemCompliance } from '@stratakv/core/compliance'
import { createMemoryDisk } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { scopedDisk } from '../src/scoped-disk.ts'

fileSystemCompliance(
  { describe, it, expect },
  {
    async create() {
      const disk = createMemoryDisk({ random: systemRandom() })
      await disk.createDirectory('/tenants/a/data')
      for (const directory of ['/', '/tenants', '/tenants/a']) await disk.syncDirectory(directory)
      return {
        fs: scopedDisk(disk, '/tenants/a'),
        root: '/data',
        dispose: async () => {},
        simulatePowerFailure: async () => scopedDisk(disk.cloneAfterPowerFailure(), '/tenants/a'),
      }
    },
    exclusiveDisk: true,
    supportsPowerFailure: true,
  },
)
