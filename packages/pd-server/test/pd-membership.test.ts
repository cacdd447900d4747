// @module-tag slow
import { noTelemetry } from '@stratakv/core'
import { PdClient, type PdClientOptions, PdClusterMismatchError, PdUnavailableError } from '@stratakv/grpc/pd-client'
import { inProcessRpc } from '@stratakv/memory'
import { pdServices } from '@stratakv/pd-server/service'
import { describe, expect, it } from 'vitest'
import { GroupMachine, MemberGroup } from './member-group.ts'
import { sampleDriver } from './sample-driver.ts'

/** Three real members on a simulated clock. The first one leads. */
async function startCluster() {
  const group = new MemberGroup(1)
  const { clock, servers, random } = group
  await group.start()
  const leader = await group.leader()
  await clock.advance(500)
  const skipped: string[] = []
  return {
    group,
    leader,
    skipped,
    clusterId: leader.member!.clusterId!,
    settle: <T>(work: Promise<T>) => clock.settle(work, 15_000),
    connect: (options: Partial<PdClientOptions> = {}) =>
      new PdClient(
        {
          rpc: inProcessRpc({ clock }, servers),
          clock,
          random,
          onClusterMismatch: ({ endpoint }) => skipped.push(endpoint),
        },
        { endpoints: group.join, ...options },
      ),
    /** Replaces a member with a standalone PD of another cluster. */
    async reinstall(machine: GroupMachine) {
      machine.crash()
      const { pd } = await sampleDriver({ clock })
      pd.setClientUrls([`http://${machine.address}`])
      servers.serve(machine.address, pdServices(pd, { clock, telemetry: noTelemetry() }))
      return pd
    },
  }
}

describe('a node of another cluster at the address of a member', () => {
  it.each<[string, (pd: PdClient) => Promise<unknown>]>([
    ['a unary call', (pd) => pd.allocateIds(1)],
    ['a timestamp request', (pd) => pd.timestamps(1)],
    ['an etcd write', (pd) => pd.records.replace('name', 0, 'text')],
    ['the transaction safe point', (pd) => pd.advanceTxnSafePoint(5n)],
  ])('is skipped and reported once by a client that knew it as the leader: %s', async (_what, call) => {
    const { leader, connect, reinstall, settle, skipped } = await startCluster()
    const pd = connect()
    await pd.clusterId()
    const foreign = await reinstall(leader)
    expect(await settle(call(pd))).toBeTruthy()
    expect(skipped).toEqual([leader.address])
    expect(foreign.etcd.revision).toBe(1)
  })

  it('is outvoted at first contact, and makes a tie an error', async () => {
    const { group, leader, clusterId, connect, reinstall, settle } = await startCluster()
    await reinstall(leader)
    expect(await settle(connect().clusterId())).toBe(clusterId)
    await reinstall(group.machines[1]!)
    await group.clock.advance(3000)
    await expect(settle(connect({ endpoints: group.join.slice(1) }).clusterId())).rejects.toThrow(
      PdClusterMismatchError,
    )
  })

  it('is not used by a client that knows its cluster id, even if no other endpoint responds', async () => {
    const { group, leader, clusterId, connect, reinstall, settle } = await startCluster()
    for (const machine of group.machines) machine.crash()
    await reinstall(leader)
    await expect(settle(connect({ clusterId }).clusterId())).rejects.toThrow(PdUnavailableError)
  })
})

it('never moves the transaction safe point back under concurrent updates', async () => {
  const { connect, settle } = await startCluster()
  const pd = connect()
  await settle(Promise.all([pd.advanceTxnSafePoint(9n), pd.advanceTxnSafePoint(5n)]))
  expect(await settle(pd.advanceTxnSafePoint(1n))).toBe(9n)
})

describe('changes of the PD membership', () => {
  it('are followed by an idle client, so that it survives the loss of the last original member', async () => {
    const { group, leader, connect, settle } = await startCluster()
    const pd = connect()
    const before = await settle(pd.timestamps(1))
    for (const old of group.machines.filter((machine) => machine !== leader)) {
      const added = new GroupMachine(group, `new-${old.address}`)
      ;(group.machines as GroupMachine[]).push(added)
      await settle(added.start({ join: [leader.address, added.address] }))
      await group.clock.advance(1100)
      await settle(leader.member!.removeMember(old.member!.self.id))
      old.crash()
    }
    await group.clock.advance(5000)
    leader.crash()
    expect(await settle(pd.timestamps(1))).toBeGreaterThan(before)
  })

  it('do not strand a client whose only endpoint is a removed member', async () => {
    const { leader, clusterId, connect, settle } = await startCluster()
    await settle(leader.member!.removeMember(leader.member!.self.id))
    await settle(leader.member!.failed)
    expect(await settle(connect({ endpoints: [leader.address] }).clusterId())).toBe(clusterId)
  })
})
