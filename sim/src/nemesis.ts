import { randomBelow, type SeededRandom } from '@stratakv/core'
import type { FeatureContext, FeatureInstance } from './features/feature.ts'
import { pick } from './pick.ts'
import { healthyDisk } from './world/machine-disk.ts'
import { boundaryKey } from './world/region-keys.ts'
import type { SimulatedCluster } from './world/simulated-cluster.ts'

/** Injects the faults of a seed's features, and heals them. */
export class Nemesis {
  readonly context: FeatureContext
  /** Number of injected faults, by name. */
  readonly faults = new Map<string, number>()
  /** Number of events that features have counted with `FeatureContext.count`, by name. */
  readonly events = new Map<string, number>()
  readonly #features: readonly FeatureInstance[]
  readonly #onlyFault: string | undefined

  /** @param onlyFault if set, only the fault with this name is injected */
  constructor(
    cluster: SimulatedCluster,
    random: SeededRandom,
    features: readonly FeatureInstance[],
    onlyFault?: string,
  ) {
    this.#features = features
    this.#onlyFault = onlyFault
    const splitKeys = () => {
      const keys = (['raw', 'txn'] as const).flatMap((mode) =>
        features
          .flatMap((each) => each.splitKeys?.[mode] ?? [])
          .map((key) => boundaryKey(cluster.apiVersion, mode, key)),
      )
      return keys.length > 0 ? keys : [boundaryKey(cluster.apiVersion, 'txn', 't/m')]
    }
    this.context = {
      cluster,
      random,
      splitKeys,
      heal: () => this.heal(),
      count: (event) => increment(this.events, event),
    }
  }

  /** Injects a fault and advances time. With probability 1/3, the fault is not healed before the next round. */
  async runRound(): Promise<void> {
    const { random } = this.context
    const faultsByFeature = this.#features
      .map((each) => (each.faults?.(this.context) ?? []).filter(({ name }) => name === (this.#onlyFault ?? name)))
      .filter((faults) => faults.length > 0)
    if (faultsByFeature.length > 0) {
      const { name, run } = pick(random, pick(random, faultsByFeature))
      increment(this.faults, name)
      this.context.cluster.logger.info(`fault: ${name}`)
      await run()
    }
    await this.advanceTime(randomBelow(random, 4000))
    if (randomBelow(random, 3) > 0) {
      this.heal()
      await this.advanceTime(randomBelow(random, 3000))
    }
  }

  /** Restores the network and the disks, resumes paused processes, and starts every machine that is down. */
  heal(): void {
    const { network, machines, pdMachines } = this.context.cluster
    this.context.cluster.logger.info('faults healed')
    network.heal()
    for (const machine of [...machines, ...pdMachines]) {
      Object.assign(machine.disk.behavior, healthyDisk)
      machine.clock.resume()
      void machine.start()
    }
  }

  async advanceTime(ms: number): Promise<void> {
    const { cluster, random } = this.context
    const untilMs = cluster.clock.now() + ms
    while (cluster.clock.now() < untilMs) {
      for (const feature of this.#features) feature.tick?.(this.context)
      await cluster.clock.advance(20 + randomBelow(random, 300))
    }
  }
}

function increment(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}
