import { createMemoryDisk } from '@stratakv/memory'
import { seededRandom } from '@stratakv/testkit'
import { expectNoLeakAtAnyFault, type FaultInjector } from '@stratakv/testkit/internal'
import { expect, it } from 'vitest'

const newDisk = (faults: FaultInjector) => faults.wrap(createMemoryDisk({ random: seededRandom(1) }))

it('fails each call once and from then on, and counts a failed close as closed', async () => {
  const firstFaults: unknown[] = []
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    try {
      await (await newDisk(faults).open('/a', 'create')).close()
    } finally {
      firstFaults.push(faults.firstFault)
    }
  })
  expect(callCount).toBe(2)
  expect(firstFaults).toEqual(['open of /a', 'open of /a', 'close of /a', 'close of /a', undefined])
})

it('reports a leak that needs two faults', async () => {
  const sweep = expectNoLeakAtAnyFault(async (faults) => {
    const fs = newDisk(faults)
    const lock = await fs.lock('/LOCK')
    await fs.stat('/a').catch(() => fs.stat('/a'))
    await lock.release()
  })
  await expect(sweep).rejects.toThrow('1 runs have leaked:\ncall 2 and later (stat of /a): lock /LOCK')
})

it('rejects a scenario that fails without a fault', async () => {
  await expect(expectNoLeakAtAnyFault((faults) => newDisk(faults).open('/a', 'read'))).rejects.toThrow('no fault')
})
