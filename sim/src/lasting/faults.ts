import { randomBelow, type SeededRandom, type Timer } from '@stratakv/core'
import { pick } from '../pick.ts'
import { type DiskBehavior, healthyDisk } from '../world/machine-disk.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import { addedBytes, hasUnappliedCommits } from './bounds.ts'
import { type Movements, noMovements } from './movements.ts'
import type { ClusterNode } from './nodes.ts'
import type { Operator } from './operator.ts'
import { loadBytesPerSecond } from './overwrites.ts'
import { minuteMs, reserveBytes } from './settings.ts'

export interface FaultContext {
  readonly cluster: SimulatedCluster
  readonly random: SeededRandom
  readonly operator: Operator
  /** It has a PD member. The other nodes stay healthy, so there is always a quorum. */
  readonly victim: ClusterNode
  readonly others: readonly ClusterNode[]
}

/** A fault that lasts until `end` is called. */
export interface LastingFault {
  /** For each list, the health report must have a problem of one of these types that names the victim. */
  readonly expectedProblems: readonly (readonly string[])[]
  /** True if the victim may fail at any moment, so that no tool can tell when it is safe to stop another node. */
  readonly isUnpredictable?: boolean
  /** The most that may move within this time of the fault, while the operator does nothing. Default: no bound. */
  maxMovements?(elapsedMs: number): Movements
  /** Called regularly while the fault lasts. True as long as it has had no effect, so that there is nothing to report. */
  isLatent?(): boolean
  /** Called regularly while the fault lasts. Returns a violation. */
  check?(): Promise<string | undefined>
  end(): void | Promise<void>
}

const occupiedPath = '/another-program'
/** A slow engine has an effect once entries wait for it at this many checks in a row. */
const minDelayedChecks = 3

/** Detection takes six seconds from the first slow write, and the workload pauses for up to five. */
const maxEvictionMs = 25_000

const slowSyncs = (random: SeededRandom) => ({ syncMs: pick(random, [60, 200, 1200 + randomBelow(random, 1000)]) })
const slowEngine = (random: SeededRandom) => ({ engineBytesPerSecond: loadBytesPerSecond / pick(random, [8, 32]) })

/**
 * The leaders may leave, return and leave again. From then on, a store must be healthy for five minutes before they
 * return. A region may get a snapshot after each of four probes, and then once in as long.
 */
function dampedMovements(elapsedMs: number): Movements {
  const periodCount = Math.floor(elapsedMs / (4.5 * minuteMs))
  return { transfers: 3 + 2 * periodCount, snapshots: 4 + periodCount }
}

/** Switches a disk between `slow` and healthy, until the returned function is called. */
function alternate(
  { cluster, victim }: FaultContext,
  slow: Partial<DiskBehavior>,
  durationMs: (isSlow: boolean) => number,
) {
  const { behavior } = victim.store.disk
  let timer: Timer
  const enter = (isSlow: boolean) => {
    Object.assign(behavior, isSlow ? slow : healthyDisk)
    timer = cluster.clock.after(durationMs(isSlow), () => enter(!isSlow))
  }
  enter(true)
  return () => {
    timer.cancel()
    Object.assign(behavior, healthyDisk)
  }
}

export const lastingFaults: Readonly<Record<string, (context: FaultContext) => LastingFault | Promise<LastingFault>>> =
  {
    'store down'({ victim: { store } }) {
      store.crash()
      return { expectedProblems: [['store-down']], end: () => store.start() }
    },

    'PD member down'({ victim }) {
      victim.pd!.crash()
      return { expectedProblems: [['pd-member-down']], end: () => victim.start() }
    },

    /** In half of the seeds, somebody starts the node's PD meanwhile, with an empty directory and without `--join`. */
    'node down'({ victim, random }) {
      victim.store.crash()
      victim.pd!.crash()
      if (randomBelow(random.fork('stray'), 2) === 0) victim.pd!.startStray()
      return {
        expectedProblems: [['store-down'], ['pd-member-down']],
        end() {
          victim.pd!.stopStray()
          victim.start()
        },
      }
    },

    'node paused'({ victim }) {
      const clocks = [victim.store.clock, victim.pd!.clock]
      for (const clock of clocks) clock.pause()
      return {
        expectedProblems: [['store-down'], ['pd-member-down']],
        end() {
          for (const clock of clocks) clock.resume()
        },
      }
    },

    async 'disk nearly full'({ victim: { store }, random }) {
      const { disk } = store
      const freeBytes = async () => (await disk.files.diskSpace('/')).availableBytes
      const leftBytes = reserveBytes / 2 + randomBelow(random, reserveBytes / 4)
      const file = await disk.files.open(occupiedPath, 'create-new')
      const occupy = async () => file.append([new Uint8Array(Math.max(0, (await freeBytes()) - leftBytes))])
      await occupy()
      const addedBefore = addedBytes(store)
      return {
        expectedProblems: [['disk-full']],
        async check() {
          // The other program also takes what the store frees.
          await occupy()
          const bytes = await freeBytes()
          // Overwrites need little space in the end, so the free space alone would not show that the store takes them.
          const takenBytes = addedBytes(store) - addedBefore
          if (takenBytes > leftBytes / 2) return `${store.host} has taken ${takenBytes} bytes of new data`
          return bytes < leftBytes / 5 ? `${store.host} has used up its reserve: ${bytes} bytes are free` : undefined
        },
        async end() {
          await file.close()
          await disk.files.remove(occupiedPath)
        },
      }
    },

    'slow disk'({ cluster, victim: { store, pd }, random }) {
      const disks = [store.disk, pd!.disk]
      const slow = slowSyncs(random)
      for (const { behavior } of disks) Object.assign(behavior, slow)
      let checkAt = cluster.clock.now() + maxEvictionMs + 10 * slow.syncMs
      return {
        expectedProblems: [['disk-slow']],
        maxMovements: dampedMovements,
        async check() {
          if (cluster.clock.now() < checkAt) return undefined
          // Later, the operator may stop the nodes that could take over.
          checkAt = Number.POSITIVE_INFINITY
          if (cluster.pdLeaderMachine === pd) return `${pd!.host} still leads PD`
          return store.running!.node.store.leaderRegions.length > 0 ? `${store.host} still has leaders` : undefined
        },
        end() {
          for (const { behavior } of disks) Object.assign(behavior, healthyDisk)
        },
      }
    },

    'flapping disk'(context) {
      const { random } = context
      const end = alternate(
        context,
        pick(random, [slowSyncs, slowEngine])(random),
        () => 5000 + randomBelow(random, minuteMs),
      )
      return { expectedProblems: [], maxMovements: dampedMovements, end }
    },

    'brief disk pauses'(context) {
      const end = alternate(context, { syncMs: 1000 }, (isSlow) =>
        isSlow ? 1000 : 10_000 + randomBelow(context.random, 20_000),
      )
      return { expectedProblems: [], maxMovements: () => noMovements, end }
    },

    'equally slow disks'({ cluster: { machines, pdMachines }, random }) {
      const disks = [...machines, ...pdMachines].map(({ disk }) => disk)
      const syncMs = pick(random, [30, 100, 300])
      for (const { behavior } of disks) behavior.syncMs = syncMs
      return {
        expectedProblems: [],
        maxMovements: () => noMovements,
        end() {
          for (const { behavior } of disks) Object.assign(behavior, healthyDisk)
        },
      }
    },

    'slow apply'({ victim: { store }, random }) {
      Object.assign(store.disk.behavior, slowEngine(random))
      let delayedChecks = 0
      return {
        expectedProblems: [['disk-slow', 'store-busy', 'replica-lagging']],
        maxMovements: dampedMovements,
        // The write-back buffer merges overwrites, so a store without the busiest region may keep up.
        isLatent() {
          if (delayedChecks < minDelayedChecks) delayedChecks = hasUnappliedCommits(store) ? delayedChecks + 1 : 0
          return delayedChecks < minDelayedChecks
        },
        end: () => void Object.assign(store.disk.behavior, healthyDisk),
      }
    },

    'one-way link'({ cluster: { network }, victim, others, random }) {
      const ends = [[victim.store.host], pick(random, [others, [pick(random, others)]]).map(({ store }) => store.host)]
      if (randomBelow(random, 2) === 0) ends.reverse()
      network.block(ends[0]!, ends[1]!)
      return { expectedProblems: [['store-unreachable']], end: () => network.heal() }
    },

    'store cut off from PD'({ cluster: { network, pdHosts }, victim }) {
      network.block([victim.store.host], pdHosts)
      return { expectedProblems: [['store-down']], end: () => network.heal() }
    },
  }
