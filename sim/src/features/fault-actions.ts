import { randomBelow } from '@stratakv/core'
import { pick } from '../pick.ts'
import type { Host } from '../world/network.ts'
import type { PdMachine } from '../world/pd-machine.ts'
import type { StoreMachine } from '../world/simulated-store.ts'
import type { FeatureContext } from './feature.ts'

type Machine = StoreMachine | PdMachine

/** The store that leads some of the workloads' keys, as far as PD knows. */
export function leadingStore({ cluster, random, splitKeys }: FeatureContext): StoreMachine {
  const leader = cluster.pd.regions.byKey(pick(random, splitKeys()))?.leader
  return cluster.machineOf(leader?.storeId ?? 0) ?? pick(random, cluster.machines)
}

export function hostsExcept({ cluster }: FeatureContext, side: readonly Host[]): Host[] {
  return cluster.hosts.filter((host) => !side.includes(host))
}

/** Partitions `side` from all other hosts. */
export function isolate(context: FeatureContext, side: readonly Host[]): void {
  context.cluster.network.partition(side, hostsExcept(context, side))
}

/** Some clients reach only this machine, so they see whatever stale state it serves. */
export function isolateWithClients(context: FeatureContext, { host }: Machine): void {
  const clients = context.cluster.clients.filter(() => randomBelow(context.random, 2) === 0)
  isolate(context, [host, ...clients.map((client) => client.host)])
}

/** The machine resumes with an expired lease, after the others have elected another leader. */
export async function pauseIsolated(context: FeatureContext, machine: Machine, minPausedMs: number): Promise<void> {
  const { cluster, random } = context
  isolateWithClients(context, machine)
  machine.clock.pause()
  await cluster.clock.advance(minPausedMs + randomBelow(random, 2500))
  machine.clock.resume()
  await cluster.clock.advance(1000)
}

/** Crashes the machine, and restarts it after a random delay. */
export function cutPower({ cluster, random }: FeatureContext, machine: Machine): void {
  machine.crash()
  cluster.clock.after(10 + randomBelow(random, 3000), () => void machine.start())
}

/** Scales with the cluster's clock error, which a feature lowers when it shortens a wait that has to cover that error. */
export function jumpWallClock({ cluster, random }: FeatureContext, machine: Machine): void {
  const maxMs = 2 * cluster.maxWallOffsetMs
  machine.clock.stepWall(randomBelow(random, 2 * maxMs) - maxMs)
}
