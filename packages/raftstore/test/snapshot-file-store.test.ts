import { type FileSystem, seededRandom } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import { newMessage } from '@stratakv/raft/internal'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { expectNoLeakAtAnyFault } from '@stratakv/testkit/internal'
import { createReferenceChecksum } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { DiskSpaceGuard } from '../src/disk-space-guard.ts'
import { SnapshotAdmission } from '../src/snapshot/snapshot-admission.ts'
import { SnapshotFileStore } from '../src/snapshot/snapshot-file-store.ts'
import { SnapshotManager } from '../src/snapshot/snapshot-manager.ts'
import { snapshotChunks } from '../src/snapshot/snapshot-source.ts'
import { SnapshotsInFlight } from '../src/snapshot/snapshots-in-flight.ts'
import { encodeSnapshotData } from '../src/wire/snapshot-codec.ts'
import { anyPeerMessage } from './peer-messages.ts'
import { wholeRegion } from './store-fixture.ts'

const checksum = createReferenceChecksum()
const region = wholeRegion([{ id: 4, storeId: 2, role: 'voter' }])
const name = { regionId: region.id, index: 10, term: 5 }

async function storeWithSnapshot(fileSystem: FileSystem): Promise<SnapshotFileStore> {
  const snapshotFiles = await SnapshotFileStore.open(fileSystem, '/snap', checksum)
  await snapshotFiles.receive(
    name,
    region,
    snapshotChunks(createMemoryEngine().snapshot(), region, checksum, { chunkBytes: 100 }),
  )
  return snapshotFiles
}

it('rejects a snapshot in a newer format, and keeps nothing of it', async () => {
  const disk = createMemoryDisk({ random: seededRandom(1) })
  const snapshotFiles = await SnapshotFileStore.open(disk, '/snap', checksum)
  async function* chunks() {
    const chunk = Uint8Array.of(3, 0, 0, 0, 0, 0)
    new DataView(chunk.buffer).setUint32(2, checksum.crc32c(chunk.subarray(0, 2)), true)
    yield chunk
  }
  await expect(snapshotFiles.receive(name, region, chunks())).rejects.toThrow('from a newer version')
  expect(await disk.list('/snap')).toEqual([])
})

describe('a completely received snapshot', () => {
  it('survives a power failure, together with its directory', async () => {
    for (let seed = 1; seed <= 50; seed++) {
      const disk = createMemoryDisk({ random: seededRandom(seed) })
      await storeWithSnapshot(disk)
      const after = await SnapshotFileStore.open(disk.cloneAfterPowerFailure(), '/snap', checksum)
      expect(await after.has(name), `seed ${seed}`).toBe(true)
    }
  })

  it('keeps its file while it is being applied, even if Raft ignores a duplicate', async () => {
    const fileSystem = createMemoryDisk({ random: seededRandom(1) })
    const snapshotFiles = await storeWithSnapshot(fileSystem)
    const failures: Error[] = []
    const common = { engine: createMemoryEngine(), clock: simulatedClock(), snapshotFiles }
    const diskSpace = new DiskSpaceGuard({ reserveBytes: 0 })
    const manager = new SnapshotManager(
      {
        ...common,
        admission: new SnapshotAdmission({ ...common, diskSpace, logBytes: () => 0 }),
        snapshotsInFlight: new SnapshotsInFlight(),
        onReplaced() {},
        logEngine: createMemoryRaftLog(),
        checksum,
        transport: { send() {}, sendLiveness() {}, sendSnapshot() {} },
        findOverlaps: () => ({ blockers: [], replaced: [] }),
        predatesRemovedSource: () => false,
        onFailed: (error) => failures.push(error),
      },
      { chunkBytes: 100 },
    )
    const confState = { voters: [4], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
    const snapshot = { index: name.index, term: name.term, confState, data: encodeSnapshotData(region) }
    const message = anyPeerMessage(newMessage('snapshot', 3, 4, 5, { snapshot }), { regionId: region.id })
    // The second argument is the snapshot that Raft has accepted, if any.
    manager.afterStep(message, snapshot)
    manager.afterStep(message, undefined)
    await flushPromises()
    expect(await snapshotFiles.has(name)).toBe(true)
    manager.onReplicaRemoved(region.id)
    // Two concurrent removals: the later one finds no file and does not fail.
    manager.discard(message)
    manager.discard(message)
    await flushPromises()
    expect(await snapshotFiles.has(name)).toBe(false)
    expect(failures).toEqual([])
  })
})

it('leaks no file at any fault, and keeps no incomplete one', async () => {
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const disk = createMemoryDisk({ random: seededRandom(1) })
    await disk.createDirectory('/snap')
    try {
      for await (const _ of (await storeWithSnapshot(faults.wrap(disk))).read(name, region));
    } finally {
      if (!faults.isLasting)
        expect(await disk.list('/snap')).not.toContainEqual(expect.objectContaining({ name: '1.incoming' }))
    }
  })
  expect(callCount, 'file calls that were made to fail').toBeGreaterThan(10)
})
