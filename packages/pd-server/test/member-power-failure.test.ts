// @module-tag slow
import { randomBelow, type Timestamp } from '@stratakv/core'
import type { MemoryDisk } from '@stratakv/memory'
import { faultyFileSystem, type SeededRandom, seededRandom } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { type GroupMachine, MemberGroup } from './member-group.ts'
import { bootstrap, sampleDriver, storeMeta } from './sample-driver.ts'

/** The last results acknowledged to callers before a given time. */
interface Acknowledged {
  clusterId: bigint | undefined
  timestamp: Timestamp
  id: number
  storeIds: readonly number[]
}

/** The disks of all machines after a cluster-wide power failure. */
interface Cut {
  readonly disks: readonly MemoryDisk[]
  readonly where: string
  readonly acknowledged: Acknowledged
}

const nothing: Acknowledged = { clusterId: undefined, timestamp: 0n, id: 0, storeIds: [] }

/** Cuts the power of all machines before and after some of the syncs on any of them. One of `every` is taken. */
function cutPower(group: MemberGroup, random: SeededRandom, every: number, acknowledged: () => Acknowledged): Cut[] {
  const cuts: Cut[] = []
  for (const { disk, address } of group.machines) {
    disk.onSync(({ phase, kind, path, seq }) => {
      if (randomBelow(random, every) > 0) return
      cuts.push({
        disks: group.machines.map((machine) => machine.disk.cloneAfterPowerFailure(random)),
        where: `${phase} sync ${seq} of ${kind} ${path} on ${address}`,
        acknowledged: acknowledged(),
      })
    })
  }
  return cuts
}

/** Starts a group with these disks, and checks that all acknowledged state has survived. */
async function checkSurvivors({ disks, where, acknowledged }: Cut, seed: number): Promise<void> {
  const group = new MemberGroup(seed + 100, disks.length)
  group.machines.forEach((machine, at) => {
    machine.disk = disks[at]!
    // The worst case for timestamps: a clock that was set back far.
    machine.clock.wallOffsetMs = -1e9
  })
  await group.start()
  const pd = (await group.leader()).member!.current!
  if (acknowledged.clusterId !== undefined) expect(pd.id, where).toBe(acknowledged.clusterId)
  expect((await group.clock.settle(pd.timestamps(1), 1000)) > acknowledged.timestamp, where).toBe(true)
  expect((await group.clock.settle(pd.allocateIds(1), 1000)) > acknowledged.id, where).toBe(true)
  const storeIds = pd.storeRecords({ includeTombstones: true }).map(({ meta }) => meta.id)
  for (const id of acknowledged.storeIds) expect(storeIds, where).toContain(id)
  await group.stop()
}

describe('after a power cut on all machines', () => {
  for (const seed of [1, 2]) {
    it(`keeps acknowledged state, whatever was being written (seed ${seed})`, {
      tags: seed > 1 ? 'long' : [],
    }, async () => {
      const group = new MemberGroup(seed)
      let acknowledged = nothing
      const cuts = cutPower(group, seededRandom(seed).fork('cuts'), 15, () => acknowledged)
      await group.start()
      const leader = await group.leader()
      const pd = leader.member!.current!
      await group.clock.settle(bootstrap(pd), 1000)
      acknowledged = { ...acknowledged, clusterId: pd.id, storeIds: [1] }
      for (let step = 2; step < 12; step++) {
        await group.clock.advance(700)
        const timestamp = await group.clock.settle(pd.timestamps(3), 1000)
        const id = await group.clock.settle(pd.allocateIds(700), 1000)
        await group.clock.settle(pd.putStore(storeMeta(step)), 1000)
        acknowledged = { ...acknowledged, timestamp, id: id + 699, storeIds: [...acknowledged.storeIds, step] }
      }
      await group.stop()
      expect(cuts.length).toBeGreaterThan(8)
      for (const cut of cuts) await checkSurvivors(cut, seed)
    })
  }

  it('keeps all data of a standalone PD that has just created a group', async () => {
    const single = await sampleDriver({ seed: 3 })
    await bootstrap(single.pd)
    const timestamp = await single.pd.timestamps(1)
    const acknowledged = { clusterId: single.pd.id, timestamp, id: 0, storeIds: [1] }
    await single.pd.close()
    await single.disk.rename('data/pd', 'pd')
    await single.disk.syncDirectory('data')
    await single.disk.syncDirectory('.')
    const group = new MemberGroup(3, 1)
    group.machines[0]!.disk = single.disk
    const cuts = cutPower(group, seededRandom(3), 1, () => acknowledged)
    await group.start()
    await group.leader()
    await group.stop()
    expect(cuts.length).toBeGreaterThan(10)
    for (const cut of cuts) await checkSurvivors(cut, 3)
  })
})

describe('a member whose disk fails', () => {
  for (const path of [/raft\/.*\.raftlog/, /metadata\.log/]) {
    it(`stops and reports the error while the others continue (${path.source})`, async () => {
      const group = new MemberGroup(4)
      const broken = group.machines[1] as GroupMachine
      const faulty = { disk: undefined as ReturnType<typeof faultyFileSystem> | undefined }
      broken.faults = (disk) => {
        faulty.disk = faultyFileSystem(disk, { random: seededRandom(4) })
        return faulty.disk
      }
      await group.start()
      const leader = await group.leader()
      if (leader !== broken) await group.clock.settle(leader.member!.transferLeader(broken.member!.self.id), 5000)
      await group.until(() => group.serving[0] === broken)
      const pd = broken.member!.current!
      await group.clock.settle(bootstrap(pd), 1000)
      // The write may still be durable, but its outcome is unknown.
      faulty.disk!.arm({ on: ['sync', 'write', 'append'], path, fault: { type: 'error', errno: 'EIO' } })
      await expect(group.clock.settle(pd.putStore(storeMeta(2)), 5000)).rejects.toThrow()
      await group.clock.settle(broken.member!.failed, 1000)
      expect(broken.member!.current).toBeUndefined()
      const next = await group.leader()
      expect(next).not.toBe(broken)
      await group.clock.settle(next.member!.current!.putStore(storeMeta(3)), 5000)
      // With a healthy disk, it rejoins and catches up.
      broken.crash('process')
      broken.faults = (disk) => disk
      await group.clock.settle(broken.start(), 1000)
      await group.until(() => broken.member!.leader !== undefined)
      await group.stop()
    })
  }
})
