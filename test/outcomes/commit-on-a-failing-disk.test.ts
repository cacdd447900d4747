import { FileIoError, noTelemetry, seededRandom } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { StorageNode } from '@stratakv/server'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { simulatedParts } from '../../packages/server/test/support/simulated-node.ts'

const maxCommitMs = 60_000

it('a commit whose sync fails is reported as undetermined, and may be visible after a restart', async () => {
  const clock = simulatedClock()
  const placementDriver = await openPlacementDriver(
    { fs: createMemoryDisk({ random: seededRandom(1) }), clock, random: seededRandom(1), telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
  const [engine, raftLog] = [createMemoryEngine(), createMemoryRaftLog()]
  // They are the disk, which outlives the node.
  engine.close = async () => {}
  raftLog.close = async () => {}
  const write = raftLog.write.bind(raftLog)
  let appendsUntilFailure = Number.POSITIVE_INFINITY
  raftLog.write = async (changes, options) => {
    const bytes = await write(changes, options)
    if (changes.some(({ type }) => type === 'append') && --appendsUntilFailure === 0) {
      throw new FileIoError('/raft', 'sync', 'EIO')
    }
    return bytes
  }
  const parts = {
    ...simulatedParts(clock, seededRandom(1)),
    engine: () => engine,
    raftLog: () => raftLog,
    placementDriver: () => placementDriver,
  }
  const open = () => StorageNode.open({ parts, config: { 'storage.engine': 'memory' } })

  let node = await open()
  const txn = await node.begin({ asyncCommit: false, onePhaseCommit: false })
  txn.put('k', 'v')
  // The first append holds the locks, the second the commit of the primary key.
  appendsUntilFailure = 2
  const commit = txn.commit().catch((error: unknown) => error)
  expect(await clock.settle(commit, maxCommitMs)).toMatchObject({ code: 'CLIENT_UNDETERMINED_COMMIT' })
  expect(txn.state).toBe('undetermined')
  await clock.settle(node.close(), maxCommitMs)

  node = await clock.settle(open(), maxCommitMs)
  const snapshot = await clock.settle(node.snapshot(), maxCommitMs)
  expect(await clock.settle(snapshot.get('k'), maxCommitMs)).toEqual(new TextEncoder().encode('v'))
  await clock.settle(node.close(), maxCommitMs)
  await placementDriver.close()
})
