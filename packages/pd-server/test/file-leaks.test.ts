import { noTelemetry } from '@stratakv/core'
import { createMemoryDisk, createMemoryRaftLog, InProcessServers, inProcessRpc } from '@stratakv/memory'
import { openPlacementDriver, PlacementDriverMember } from '@stratakv/pd-server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expectNoLeakAtAnyFault, type FaultInjector } from '@stratakv/testkit/internal'
import { expect, it } from 'vitest'
import { markOutdated } from '../src/member/member-directory.ts'
import { readMetadataFile } from '../src/metadata-inspection.ts'

const options = { directory: '/pd', clientUrls: ['http://pd-1:2379'], rewriteAfterBytes: 1 }

function createDeps(faults: FaultInjector) {
  const random = seededRandom(1)
  return { fs: faults.wrap(createMemoryDisk({ random })), clock: simulatedClock(), random, telemetry: noTelemetry() }
}

it('a standalone PD leaks no file, lock or timer at any fault', async () => {
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const deps = createDeps(faults)
    try {
      for (let count = 0; count < 2; count++) {
        const pd = await deps.clock.settle(openPlacementDriver(deps, options), 60_000)
        await pd.allocateIds(1).finally(() => pd.close())
      }
      await readMetadataFile(deps.fs, '/pd/metadata.log')
    } finally {
      expect(deps.clock.pendingTimers()).toEqual([])
    }
  })
  expect(callCount).toBeGreaterThan(40)
})

it('a member leaks no file, lock or timer at any fault', async () => {
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const deps = createDeps(faults)
    const { clock } = deps
    const memberDeps = {
      ...deps,
      rpc: inProcessRpc({ clock }, new InProcessServers()),
      logEngine: createMemoryRaftLog(),
    }
    try {
      for (let count = 0; count < 2; count++) {
        const member = await PlacementDriverMember.open(memberDeps, { ...options, name: 'pd-1', join: ['pd-1:2379'] })
        await clock.advance(5000)
        await clock.settle(member.close(), 60_000)
      }
      await markOutdated(deps.fs, options.directory)
    } finally {
      expect(clock.pendingTimers()).toEqual([])
    }
  })
  expect(callCount).toBeGreaterThan(40)
})
