import { randomBelow } from '@stratakv/core'
import { pick } from '../pick.ts'
import {
  crashAndRestart,
  hostsExcept,
  isolate,
  isolateAndPause,
  isolateWithClients,
  jumpWallClock,
} from './fault-actions.ts'
import { type Fault, type Feature, type FeatureContext, fault } from './feature.ts'

export const pdFaultFeatures: readonly Feature[] = [
  { name: 'pd-group', kind: 'setup', probability: 0.1, create: () => ({ cluster: { pdCount: 3 } }) },
  {
    name: 'pd-faults',
    kind: 'faults',
    probability: 0.2,
    requires: ['pd-group', 'timestamps'],
    create: () => ({ faults: memberFaults }),
  },
  {
    name: 'pd-pause-at-startup',
    kind: 'faults',
    probability: 0.05,
    create: () => ({
      faults: (context) => [fault('PD paused while a store starts', () => pauseDuringStartup(context))],
    }),
  },
]

/** Pauses PD at a random step of a store's startup, for longer than the retry budget of a PD call. */
async function pauseDuringStartup({ cluster, random }: FeatureContext): Promise<void> {
  const store = pick(random, cluster.machines)
  store.crash()
  store.start()
  await cluster.clock.advance(randomBelow(random, 25))
  for (const { clock } of cluster.pdMachines) clock.pause()
  await cluster.clock.advance(14_000)
  for (const { clock } of cluster.pdMachines) clock.resume()
}

/** Returns the faults for a random PD member, which is usually the leader. */
function memberFaults(context: FeatureContext): Fault[] {
  const { cluster, random } = context
  const victim = (randomBelow(random, 3) > 0 ? cluster.pdLeaderMachine : undefined) ?? pick(random, cluster.pdMachines)
  return [
    fault('PD member isolated', () => isolate(context, [victim.host])),
    fault('PD member isolated with clients', () => isolateWithClients(context, victim)),
    fault('PD member cannot send', () => cluster.network.block([victim.host], hostsExcept(context, [victim.host]))),
    // The pause is kept shorter than the TSO window. After the window ends, a member cannot allocate timestamps even
    // if it still considers itself the leader, so a longer pause would not test the lease check.
    fault('PD member paused and isolated with clients', () => isolateAndPause(context, victim, 1200)),
    fault('PD member suspended and isolated with clients', () => isolateAndPause(context, victim, 1200, 'suspend')),
    fault('PD member hung disk', () => {
      victim.disk.behavior.isHung = true
    }),
    fault('PD member power cut', () => crashAndRestart(context, victim)),
    fault('PD member slow disk', () => {
      victim.disk.behavior.syncMs = 20 + randomBelow(random, 1000)
    }),
    fault('PD member failing disk', () => {
      Object.assign(
        victim.disk.behavior,
        randomBelow(random, 2) === 0 ? { errorRate: 0.05 } : { lateSyncErrorRate: 0.05 },
      )
    }),
    fault('PD member wall clock jump', () => jumpWallClock(context, victim)),
  ]
}
