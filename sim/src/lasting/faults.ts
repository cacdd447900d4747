import { randomBelow, type SeededRandom } from '@stratakv/core'
import { pick } from '../pick.ts'
import { healthyDisk } from '../world/machine-disk.ts'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import { hasUnappliedCommits } from './bounds.ts'
import type { ClusterNode } from './nodes.ts'
import { loadBytesPerSecond } from './overwrites.ts'
import { reserveBytes } from './settings.ts'

export interface FaultContext {
  readonly cluster: SimulatedCluster
  readonly random: SeededRandom
  /** It has a PD member. The other nodes stay healthy, so there is always a quorum. */
  readonly victim: ClusterNode
  readonly others: readonly ClusterNode[]
}

/** A fault that lasts until `end` is called. */
export interface LastingFault {
  /** For each list, the health report must have a problem of one of these types that names the victim. */
  readonly expectedProblems: readonly (readonly string[])[]
  /** Called regularly while the fault lasts. True as long as it has had no effect, so that there is nothing to report. */
  isLatent?(): boolean
  /** Called regularly while the fault lasts. Returns a violation. */
  check?(): Promise<string | undefined>
  end(): void | Promise<void>
}

const occupiedPath = '/another-program'
/** A slow engine has an effect once entries wait for it at this many checks in a row. */
const minDelayedChecks = 3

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

    'node down'({ victim }) {
      victim.store.crash()
      victim.pd!.crash()
      return { expectedProblems: [['store-down'], ['pd-member-down']], end: () => victim.start() }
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
      return {
        expectedProblems: [['disk-full']],
        async check() {
          // The other program also takes what the store frees.
          await occupy()
          const bytes = await freeBytes()
          return bytes < leftBytes / 5 ? `${store.host} has used up its reserve: ${bytes} bytes are free` : undefined
        },
        async end() {
          await file.close()
          await disk.files.remove(occupiedPath)
        },
      }
    },

    'slow disk'({ victim: { store }, random }) {
      store.disk.behavior.syncMs = 1200 + randomBelow(random, 1000)
      return {
        expectedProblems: [['disk-slow', 'store-busy', 'replica-lagging']],
        end: () => void Object.assign(store.disk.behavior, healthyDisk),
      }
    },

    'slow apply'({ victim: { store }, random }) {
      store.disk.behavior.engineBytesPerSecond = loadBytesPerSecond / pick(random, [8, 32])
      let delayedChecks = 0
      return {
        expectedProblems: [['store-busy', 'replica-lagging']],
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
