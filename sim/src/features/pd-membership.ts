import { type MessageCodec, randomBelow, StrataError } from '@stratakv/core'
import { pick } from '../pick.ts'
import { type PdMachine, pdAddressOf } from '../world/pd-machine.ts'
import type { ClientProcess } from '../world/simulated-cluster.ts'
import { crashAndRestart } from './fault-actions.ts'
import { type Feature, type FeatureContext, fault } from './feature.ts'

/**
 * Simulates administrators who replace PD members and make mistakes. Each scenario starts from three healthy voters, so
 * a majority always keeps its data.
 */
export const pdMembershipFeature: Feature = {
  name: 'pd-membership',
  kind: 'faults',
  probability: 0.08,
  requires: ['pd-group', 'timestamps'],
  create: () => ({
    faults: (context) => [
      fault('malformed PD request', () => sendMalformedRequest(context)),
      fault('PD member wiped', () => wipeMember(context)),
      fault("foreign PD at a member's address", () => startForeignPd(context)),
      fault('all PD members replaced', () => replaceAllMembers(context)),
    ],
    async finish(context) {
      await waitForHealthyLeader(context)
    },
  }),
}

const jsonCodec: MessageCodec<unknown> = {
  encode: (message) => new TextEncoder().encode(JSON.stringify(message)),
  decode: (bytes) => JSON.parse(new TextDecoder().decode(bytes)),
}
const joinMethod = { path: '/stratakv.PdMember/Join', kind: 'unary', request: jsonCodec, response: jsonCodec } as const

async function sendMalformedRequest(context: FeatureContext): Promise<void> {
  const { cluster, random } = context
  const { host } = await waitForHealthyLeader(context)
  const { rpc, placementDriver } = cluster.addClient().deps
  const invalidFields = pick<object>(random, [{ name: undefined }, { id: -1 }, { clientUrls: [7] }, { clientUrls: [] }])
  const info = { id: 7, name: 'new', clientUrls: ['http://new:2379'], ...invalidFields }
  const send = async () =>
    randomBelow(random, 2) === 0
      ? rpc.unary(pdAddressOf(host), joinMethod, info, { timeoutMs: 3000 })
      : placementDriver.records.replace('k'.repeat(11_000), 0, '')
  await cluster.clock.settle(send(), 30_000).catch(ignoreStrataError)
}

/** Wipes one member's data and restarts it. The member catches up during the following faults. */
async function wipeMember(context: FeatureContext): Promise<void> {
  const { cluster, random } = context
  const leader = await waitForHealthyLeader(context)
  const victim = pick(random, cluster.pdMachines)
  victim.wipe()
  victim.group = cluster.pdHosts
  void victim.start()
  await cluster.clock.advance(randomBelow(random, 100))
  if (randomBelow(random, 2) === 0) crashAndRestart(context, leader)
}

/** Replaces a member with a PD of another cluster at the same address. Clients must not switch to that cluster. */
async function startForeignPd(context: FeatureContext): Promise<void> {
  const { cluster, random } = context
  await waitForHealthyLeader(context)
  const connectedClient = cluster.addClient()
  await expectPdAvailable(context, connectedClient)
  const victim = pick(random, cluster.pdMachines)
  const foreign = cluster.createPdMachine(victim.host)
  victim.decommission()
  await cluster.clock.settle(foreign.start(), 10_000)
  for (const machine of [pick(random, cluster.pdMachines), pick(random, cluster.machines)])
    crashAndRestart(context, machine)
  await expectPdAvailable(context, connectedClient)
  await waitUntil(
    context,
    'the remaining two PD members did not elect a leader',
    () => cluster.pdLeaderMachine !== undefined,
  )
  await expectPdAvailable(context, cluster.addClient())
  foreign.decommission()
  cluster.replacePdMachine(victim, victim.host)
}

/**
 * Replaces all PD members, the leader last. Until then no client request fails, so clients can learn the new members
 * only from their periodic refresh of the member list.
 */
async function replaceAllMembers(context: FeatureContext): Promise<void> {
  const { cluster } = context
  const leader = await waitForHealthyLeader(context)
  const idleClient = cluster.addClient()
  await expectPdAvailable(context, idleClient)
  for (const oldMachine of [...cluster.pdMachines.filter((machine) => machine !== leader), leader]) {
    // Longer than the interval at which clients refresh the member list.
    if (oldMachine === leader) await cluster.clock.advance(7000)
    const { id } = oldMachine.member!.self
    cluster.replacePdMachine(oldMachine, `${oldMachine.host}n`)
    await waitUntil(context, `PD member ${oldMachine.host} could not be removed`, () => {
      const member = cluster.pdLeaderMachine?.member
      member?.removeMember(id).catch(ignoreStrataError)
      return member?.members.every((each) => each.id !== id) === true
    })
    await waitForHealthyLeader(context)
  }
  await expectPdAvailable(context, idleClient)
}

async function expectPdAvailable({ cluster }: FeatureContext, { deps, host }: ClientProcess): Promise<void> {
  // A restart and an election with a split vote can outlast the retry budget of one call.
  const request = () => deps.placementDriver.timestamps(1)
  await cluster.clock.settle(request().catch(request), 30_000)
  const id = await cluster.clock.settle(deps.placementDriver.clusterId(), 30_000)
  if (id !== cluster.pd.id) throw new Error(`${host} got cluster ID ${id} from PD, expected ${cluster.pd.id}`)
}

/** Heals all faults and waits until every PD member reports exactly `cluster.pdMachines` as the voters. */
async function waitForHealthyLeader(context: FeatureContext): Promise<PdMachine> {
  const { cluster } = context
  await waitUntil(context, 'the PD membership did not converge', () => {
    context.heal()
    const expected = cluster.pdMachines
      .map(({ member }) => member?.self.id)
      .sort()
      .join()
    const votersOf = ({ member }: PdMachine) =>
      member?.members
        .filter(({ isVoter }) => isVoter)
        .map(({ id }) => id)
        .sort()
        .join()
    return (
      cluster.pdLeaderMachine !== undefined &&
      cluster.pdMachines.every((machine) => votersOf(machine) === expected && machine.member!.members.length === 3)
    )
  })
  return cluster.pdLeaderMachine!
}

async function waitUntil({ cluster }: FeatureContext, timeoutMessage: string, isDone: () => boolean): Promise<void> {
  for (let waitedMs = 0; !isDone(); waitedMs += 200) {
    if (waitedMs > 30_000) throw new Error(`${timeoutMessage} within 30 s`)
    await cluster.clock.advance(200)
  }
}

function ignoreStrataError(error: unknown): void {
  if (!(error instanceof StrataError)) throw error
}
