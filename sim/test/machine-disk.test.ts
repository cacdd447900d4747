import { FileIoError, seededRandom } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { MachineDisk } from '../src/world/machine-disk.ts'
import { ProcessClock } from '../src/world/process-clock.ts'

it('keeps the bytes of a sync that failed late', async () => {
  const globalClock = simulatedClock()
  const disk = new MachineDisk(globalClock, seededRandom(1))
  const open = () => disk.createFileSystem(new ProcessClock(globalClock, { rate: 1, wallOffsetMs: 0 }))
  const write = async () => {
    const fileSystem = open()
    const file = await fileSystem.open('/log', 'create-new')
    await fileSystem.syncDirectory('/')
    await file.append([Uint8Array.of(1, 2, 3)])
    disk.behavior.lateSyncErrorRate = 1
    await file.sync('data')
  }
  await expect(globalClock.settle(write(), 1000)).rejects.toThrow(FileIoError)
  disk.behavior.lateSyncErrorRate = 0
  disk.simulatePowerFailure()
  expect((await globalClock.settle(open().stat('/log'), 1000))?.sizeBytes).toBe(3)
})
