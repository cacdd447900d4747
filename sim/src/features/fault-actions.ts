import { randomBelow } from '@stratakv/core'
import { pick } from '../pick.ts'
import type { Host } from '../world/network.ts'
import type { PdMachine } from '../world/pd-machine.ts'
import type { StoreMachine } from '../world/simulated-store.ts'
import type { FeatureContext } from './feature.ts'

type Machine = StoreMachine | PdMachine

/** Picks the store that, according to PD, leads the region of a random workload key. Falls back to a random store. */
export function pickLeaderStore({ cluster, random, splitKeys }: FeatureContext): StoreMachine {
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

/** Isolates the machine together with a random subset of the clients, which then see any stale state that it serves. */
export function isolateWithClients(context: FeatureContext, { host }: Machine): void {
  const clients = context.cluster.clients.filter(() => randomBelow(context.random, 2) === 0)
  isolate(context, [host, ...clients.map((client) => client.host)])
}

/**
 * Isolates and pauses the machine, so that it resumes with an expired lease after the others have elected a new leader.
 */
export async function isolateAndPause(
  context: FeatureContext,
  machine: Machine,
  minPausedMs: number,
  how: 'pause' | 'suspend' = 'pause',
): Promise<void> {
  const { cluster, random } = context
  isolateWithClients(context, machine)
  machine.clock[how]()
  await cluster.clock.advance(minPausedMs + randomBelow(random, 2500))
  machine.clock.resume()
  await cluster.clock.advance(1000)
}

/** Crashes the machine, and restarts it after a random delay. */
export function crashAndRestart({ cluster, random }: FeatureContext, machine: Machine): void {
  machine.crash()
  cluster.clock.after(10 + randomBelow(random, 3000), () => void machine.start())
}

/**
 * Steps the machine's wall clock by a random amount proportional to `maxWallOffsetMs`. Some waits in the production
 * code are safe only if they are longer than the clock skew, so a feature that shortens such a wait must also lower
 * `maxWallOffsetMs`.
 */
export function jumpWallClock({ cluster, random }: FeatureContext, machine: Machine): void {
  const maxMs = 2 * cluster.maxWallOffsetMs
  machine.clock.stepWallClock(randomBelow(random, 2 * maxMs) - maxMs)
}
