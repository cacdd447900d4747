import { describe, expect, it } from 'vitest'
import { type GroupMachine, MemberGroup } from './member-group.ts'
import { sampleDriver } from './sample-driver.ts'

/** Leaves the data of a standalone PD on the machine. The same seed gives the same ids. */
async function runStandalone({ disk }: GroupMachine, seed: number): Promise<bigint> {
  const { pd } = await sampleDriver({ disk, seed })
  await pd.close()
  await disk.rename('data/pd', 'pd')
  return pd.id
}

function newGroup() {
  const group = new MemberGroup(1)
  const [a, b, c] = group.machines as [GroupMachine, GroupMachine, GroupMachine]
  return { group, a, b, c }
}

describe('cluster formation', () => {
  it.each([
    ['different clusters', 2],
    ['copies of one directory', 1],
  ])('forms no cluster from two partitioned standalone nodes: %s', async (_what, seed) => {
    const { group, a, b } = newGroup()
    await runStandalone(a, 1)
    await runStandalone(b, seed)
    group.isolate(a)
    await group.start()
    await group.clock.advance(5000)
    expect(group.serving.map(({ address }) => address)).toEqual([])
    group.heal()
    expect(await group.clock.settle(b.member!.failed, 5000)).toHaveProperty('code', 'PD_JOIN_LIST')
    await group.stop()
    // The directory is still standalone.
    await b.disk.rename('pd', 'data/pd')
    await sampleDriver({ disk: b.disk })
  })

  it('keeps the data of a standalone node that is last in the list', async () => {
    const { group, c } = newGroup()
    const id = await runStandalone(c, 1)
    await group.start()
    await group.until(() => group.machines.every(({ member }) => member!.members.length === 3))
    expect(group.machines.map(({ member }) => member!.clusterId)).toEqual([id, id, id])
    await group.stop()
  })

  it('does not choose between two clusters in the list of a new member', async () => {
    const { group, a, b, c } = newGroup()
    for (const machine of [a, b]) await machine.start({ join: [machine.address] })
    await group.until(() => group.serving.length === 2)
    const member = await c.start()
    await group.clock.advance(2000)
    expect(member.clusterId).toBeUndefined()
    expect(member.waitingFor).toContain('only one cluster')
    await group.stop()
  })
})
