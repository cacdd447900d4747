import { KiB, randomBelow, randomFraction } from '@stratakv/core'
import { pick } from '../pick.ts'
import { transferLeadership } from '../world/leadership.ts'
import type { StoreMachine } from '../world/simulated-store.ts'
import {
  crashAndRestart,
  hostsExcept,
  isolate,
  isolateAndPause,
  isolateWithClients,
  jumpWallClock,
  pickLeaderStore,
} from './fault-actions.ts'
import { type Fault, type Feature, type FeatureContext, fault } from './feature.ts'

/** Longer than the retry budget of a PD client. */
const minPdOutageMs = 12_000

function createFaultFeature(
  name: string,
  probability: number,
  faults: (context: FeatureContext, victim: StoreMachine) => Fault[],
): Feature {
  const pickVictim = (context: FeatureContext) =>
    randomBelow(context.random, 2) === 0 ? pickLeaderStore(context) : pick(context.random, context.cluster.machines)
  return {
    name,
    kind: 'faults',
    probability,
    create: () => ({ faults: (context) => faults(context, pickVictim(context)) }),
  }
}

export const storeFaultFeatures: readonly Feature[] = [
  createFaultFeature('partitions', 0.4, (context, victim) => {
    const { cluster, random } = context
    const others = hostsExcept(context, [victim.host])
    return [
      fault('store isolated', () => isolate(context, [victim.host])),
      fault('store isolated from stores', () => isolateFromStores(context, victim)),
      fault('store cannot send', () => cluster.network.block([victim.host], others)),
      fault('store cannot receive', () => cluster.network.block(others, [victim.host])),
      // A random two-way partition.
      fault('network in halves', () =>
        isolate(
          context,
          cluster.hosts.filter(() => randomBelow(random, 2) === 0),
        ),
      ),
      fault('leader isolated with clients', () => isolateWithClients(context, pickLeaderStore(context))),
      fault('client isolated', () => isolate(context, [pick(random, cluster.clients).host])),
    ]
  }),
  createFaultFeature('lossy-network', 0.2, ({ cluster, random }) => [
    fault('lossy network', () => {
      Object.assign(cluster.network.behavior, {
        dropRate: randomFraction(random) * 0.3,
        duplicateRate: randomFraction(random) * 0.3,
        stragglerRate: randomFraction(random) * 0.1,
        latencyMs: 0.2 + randomBelow(random, 30),
      })
    }),
  ]),
  createFaultFeature('power-cuts', 0.35, (context, victim) => [
    fault('power cut', () => crashAndRestart(context, victim)),
    fault('power cut everywhere', () => {
      for (const machine of context.cluster.machines) crashAndRestart(context, machine)
    }),
  ]),
  createFaultFeature('pauses', 0.2, (context, victim) => [
    fault('store paused', () => {
      victim.clock.pause()
      context.cluster.clock.after(500 + randomBelow(context.random, 4000), () => victim.clock.resume())
    }),
    fault('leader paused and isolated with clients', () => isolateAndPause(context, pickLeaderStore(context), 2500)),
    fault('wall clock jump', () => jumpWallClock(context, victim)),
  ]),
  createFaultFeature('suspensions', 0.2, (context, victim) => [
    fault('store suspended', () => {
      victim.clock.suspend()
      context.cluster.clock.after(100 + randomBelow(context.random, 4000), () => victim.clock.resume())
    }),
    fault('leader suspended and isolated with clients', () =>
      isolateAndPause(context, pickLeaderStore(context), 2500, 'suspend'),
    ),
  ]),
  createFaultFeature('hung-disks', 0.2, (context, victim) => [
    fault('hung disk', () => {
      victim.disk.behavior.isHung = true
      return context.cluster.clock.advance(randomBelow(context.random, 4000))
    }),
    fault('hung engine', () => {
      victim.disk.behavior.isEngineHung = true
      return context.cluster.clock.advance(randomBelow(context.random, 4000))
    }),
  ]),
  createFaultFeature('slow-disks', 0.3, (context, victim) => {
    const { cluster, random } = context
    return [
      fault('slow disk', () => {
        victim.disk.behavior.syncMs = 20 + randomBelow(random, 500)
      }),
      fault('slow disks', () => {
        for (const { disk } of cluster.machines) disk.behavior.syncMs = 1 + randomBelow(random, 60)
      }),
      fault('slow compaction', () => {
        for (const { disk } of cluster.machines)
          disk.behavior.compactionBytesPerSecond = KiB(1 + randomBelow(random, 16))
      }),
      fault('stalled compaction', () => {
        victim.disk.behavior.compactionBytesPerSecond = 0
      }),
      fault('slow reads', () => injectReadLatency(context)),
    ]
  }),
  createFaultFeature('disk-errors', 0.2, (context, victim) => [
    fault('failing disk', () => {
      victim.disk.behavior.errorRate = 0.03
    }),
    fault('sync fails after writing', () => {
      // Syncs are also slow, so that more than one write is in flight when a sync fails.
      Object.assign(pickLeaderStore(context).disk.behavior, { lateSyncErrorRate: 0.05, syncMs: 20 })
    }),
  ]),
  createFaultFeature('leader-churn', 0.2, (context) => [
    fault('leadership away and back', () => transferLeaderAndBack(context)),
  ]),
  createFaultFeature('restarts', 0.25, (context, victim) => {
    const { cluster, random } = context
    const restartWhileIsolated = async (machine: StoreMachine) => {
      await cluster.clock.advance(randomBelow(random, 500))
      restart(context, machine)
      // Wait longer than the shutdown deadline, so that the shutdown has to finish before the partition heals.
      await cluster.clock.advance(4000)
    }
    return [
      fault('store restarted', () => restart(context, victim)),
      // In these fault names, "closed" means a graceful shutdown.
      fault('store closed without quorum', () => {
        const leader = pickLeaderStore(context)
        isolateFromStores(context, leader)
        return restartWhileIsolated(leader)
      }),
      fault('store closed without PD', async () => {
        cluster.network.partition([victim.host], cluster.pdHosts)
        await cluster.clock.advance(randomBelow(random, 4000))
        await restartWhileIsolated(victim)
      }),
      fault('store started without PD', async () => {
        crashAndRestart(context, victim)
        await cluster.restartPd(minPdOutageMs + randomBelow(random, 4000))
      }),
      fault('PD restarted', () => cluster.restartPd()),
    ]
  }),
]

function isolateFromStores({ cluster }: FeatureContext, victim: StoreMachine): void {
  const others = cluster.machines.filter((machine) => machine !== victim)
  cluster.network.partition(
    [victim.host],
    others.map(({ host }) => host),
  )
}

/** Adds disk read latency, which widens the window between a command's reads and its writes. */
function injectReadLatency({ cluster, random }: FeatureContext): void {
  for (const { disk } of cluster.machines) disk.behavior.readMs = 1 + randomBelow(random, 100)
}

/**
 * Repeatedly transfers a region's leader to another store and immediately back. A command whose reads span both
 * transfers then writes on a store that is the leader again, although other writes were committed in between.
 */
async function transferLeaderAndBack(context: FeatureContext): Promise<void> {
  const { cluster, random } = context
  for (let round = 0; round < 25; round++) {
    const { region, leader: originalLeader } = cluster.pd.regions.byKey(pick(random, context.splitKeys())) ?? {}
    const otherVoter = region?.peers.find(({ id, role }) => role === 'voter' && id !== originalLeader?.id)
    if (region === undefined || originalLeader === undefined || otherVoter === undefined) continue
    for (const { disk, storeId } of cluster.machines)
      disk.behavior.readMs = storeId === originalLeader.storeId ? 100 : 0
    for (const transfer of [
      { from: originalLeader, to: otherVoter },
      { from: otherVoter, to: originalLeader },
    ]) {
      if (!(await transferLeadership(cluster, region, transfer, 80))) break
      if (cluster.pd.regions.byId(region.id)?.leader?.id === transfer.to.id) context.count('leader transfer')
      await cluster.clock.advance(randomBelow(random, 80))
    }
    await cluster.clock.advance(randomBelow(random, 30))
  }
}

/** Shuts the store down gracefully and starts it again, as in a rolling upgrade. */
function restart({ cluster, random }: FeatureContext, machine: StoreMachine): void {
  void machine.close().then(() => cluster.clock.after(10 + randomBelow(random, 2000), () => machine.start()))
}
