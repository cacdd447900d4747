import { type ClusterId, randomBelow } from '@stratakv/core'
import { MemberError } from '@stratakv/pd-server'
import { pick } from '../pick.ts'
import type { Feature, FeatureContext } from './feature.ts'

/**
 * Starts three PD nodes, separate from the simulated cluster, with the same join list (the addresses of all initial
 * members), and injects partitions and power failures while they bootstrap a cluster. Some of the nodes may have data
 * from an earlier standalone run.
 */
export const pdFormationFeature: Feature = {
  name: 'pd-formation',
  kind: 'setup',
  probability: 0.05,
  create: () => ({ prepare: formCluster }),
}

async function formCluster({ cluster, random, count }: FeatureContext): Promise<void> {
  const { clock, network } = cluster
  const hosts = ['forming-1', 'forming-2', 'forming-3']
  const machines = hosts.map((host) => cluster.createPdMachine(host))
  const standaloneClusterIds: ClusterId[] = []
  for (const machine of machines) {
    if (randomBelow(random, 2) === 0) {
      await clock.settle(machine.start(), 10_000)
      standaloneClusterIds.push(machine.current!.id)
      machine.crash()
    }
    machine.group = hosts
  }
  count(`PD formation with ${standaloneClusterIds.length} standalone nodes`)
  const startAllAndAdvance = async (ms: number) => {
    for (const machine of machines) void machine.start()
    await clock.advance(ms)
    for (const { current, host, failures } of machines) {
      if (current !== undefined && standaloneClusterIds.some((id) => id !== current.id)) {
        throw new Error(
          `${host} serves cluster ${current.id}, but nodes in its join list have data of cluster ${standaloneClusterIds.join(', ')}`,
        )
      }
      const failure = failures.find(
        (error) => standaloneClusterIds.length < 2 || !(error instanceof MemberError && error.code === 'PD_JOIN_LIST'),
      )
      if (failure !== undefined) throw failure
    }
  }
  for (let step = 0; step < 4; step++) {
    network.block([pick(random, hosts)], randomBelow(random, 2) === 0 ? hosts : [pick(random, hosts)])
    await startAllAndAdvance(randomBelow(random, 2000))
    if (randomBelow(random, 2) === 0) pick(random, machines).crash()
    network.heal()
    await startAllAndAdvance(randomBelow(random, 400))
  }
  const isFormed = () => {
    const id = machines.find(({ current }) => current !== undefined)?.current?.id
    return machines.every(({ member }) => member?.members.length === 3 && member.clusterId === id)
  }
  for (let waitedMs = 0; standaloneClusterIds.length < 2 && !isFormed(); waitedMs += 200) {
    if (waitedMs > 30_000) throw new Error('three PD nodes with the same join list did not form a single cluster')
    await startAllAndAdvance(200)
  }
  for (const machine of machines) machine.decommission()
}
