import { checkArgument, type Instant, is, type TreeDebt } from '@stratakv/core'
import {
  type FlowDecision,
  type FlowObservation,
  type FlowPolicy,
  type FlowStep,
  flowObservationCheck,
} from '../flow-policy.ts'
import { ClientDemand } from './client-demand.ts'
import { TreeLoad } from './tree-load.ts'

export interface AdaptiveThresholds {
  /** Clients are slowed down from this debt on. It is counted in files at level 0, and the work at deeper levels counts too. */
  readonly beginsAtFiles: number
  /** The policy lets level 0 grow to this number of files, and not much further. Below the number at which the engine stops its writers. */
  readonly maxLevel0Files: number
}

const unlimited = Number.POSITIVE_INFINITY
/** Lowest limit, as in TiKV. */
const minBytesPerSecond = 16 * 1024
/**
 * From half a file below the most that there should be at level 0, the limit falls. After this many more files it is at its lowest share. The
 * engine is about to stop its writers then.
 */
const brakeFiles = 2
const minBrakeShare = 0.08
/** The debt counts as small when it is this much smaller than where clients are slowed down. */
const smallDebtShare = 0.75
/** While the debt stays small, compaction can do more than it was seen to do. So the limit grows by this share in a second. */
const growthPerSecond = 0.03
/** A change of the limit by this factor is a step that operators are told of. */
const notableChange = 1.25

interface Tree {
  readonly cf: string
  readonly load: TreeLoad
}

const adaptiveThresholdsCheck = is.object<AdaptiveThresholds>({
  beginsAtFiles: is.nonNegative,
  maxLevel0Files: is.nonNegative,
})

/**
 * Lets clients write as fast as compaction gets its work done, and a little faster or slower, so that level 0 is as full as it may be when
 * compaction turns to it. The policy measures both, so it needs to know neither the disk nor the shape of the tree.
 *
 * Level 0 may get rather full, because LevelDB and RocksDB compact many files there with less work for each than few.
 */
export class AdaptivePolicy implements FlowPolicy {
  readonly name = 'adaptive'
  /** May be replaced at any time. */
  thresholds: AdaptiveThresholds
  readonly #demand = new ClientDemand()
  readonly #trees: Tree[] = []
  #limit = unlimited
  #at: Instant = 0
  /** What clients wrote when they were last free. */
  #freeBytesPerSecond = 0
  /** Factor for the limit, above 1 when the debt has been small for some time. */
  #growth = 1
  #reportedLimit = unlimited

  constructor(thresholds: AdaptiveThresholds) {
    checkArgument('thresholds', thresholds, adaptiveThresholdsCheck)
    this.thresholds = thresholds
  }

  observe(observation: FlowObservation): FlowDecision {
    checkArgument('observation', observation, flowObservationCheck)
    const { debts, now } = observation
    const ms = now - this.#at
    this.#at = now
    this.#demand.observe(observation)
    for (const [at, debt] of debts.entries()) {
      const load = this.#loadOf(at, debt)
      load.observe(observation, debt, this.#limit < unlimited)
    }
    const before = this.#limit
    if (this.#isFree) this.#limit = unlimited
    else {
      if (before === unlimited) this.#freeBytesPerSecond = this.#demand.bytesPerSecond
      this.#growth = this.#isDebtBelow(smallDebtShare) ? this.#growth * (1 + (growthPerSecond * ms) / 1000) : 1
      this.#limit = Math.min(...this.#trees.map((tree) => this.#limitFor(tree)))
    }
    return { limits: { bytesPerSecond: this.#limit, refusedShare: 0 }, steps: this.#steps(before) }
  }

  #loadOf(at: number, { columnFamilies }: TreeDebt): TreeLoad {
    this.#trees[at] ??= {
      cf: columnFamilies[0]!,
      load: new TreeLoad(this.thresholds.beginsAtFiles * smallDebtShare),
    }
    return this.#trees[at].load
  }

  get #isFree(): boolean {
    if (this.#demand.isNone) return true
    return this.#limit === unlimited ? this.#isDebtBelow(1) : this.#isDebtBelow(smallDebtShare) && this.#demand.isMet
  }

  #isDebtBelow(share: number): boolean {
    const most = this.thresholds.beginsAtFiles * share
    return this.#trees.every(({ load }) => Math.max(load.level0Files, load.debtFiles) < most)
  }

  #limitFor({ load }: Tree): number {
    const { beginsAtFiles, maxLevel0Files } = this.thresholds
    const { drainedBytesPerSecond, filledFiles, lastPeakFiles } = load
    if (drainedBytesPerSecond === undefined) {
      // Until the tree is measured, clients may use what room there is at level 0, and get slower as it fills.
      const room = (maxLevel0Files + 1 - filledFiles) / (maxLevel0Files + 1 - beginsAtFiles)
      return Math.max(minBytesPerSecond, this.#freeBytesPerSecond * Math.min(1, Math.max(minBrakeShare, room)))
    }
    const correction = 1 + (maxLevel0Files - lastPeakFiles) / maxLevel0Files
    const brake = Math.min(1, Math.max(minBrakeShare, (maxLevel0Files + 1.5 - filledFiles) / brakeFiles))
    return Math.max(minBytesPerSecond, drainedBytesPerSecond * correction * brake * this.#growth)
  }

  #steps(before: number): FlowStep[] {
    const change = this.#limit === before ? 1 : this.#limit / this.#reportedLimit
    if (change < notableChange && change > 1 / notableChange) return []
    this.#reportedLimit = this.#limit
    const { cf, load } = this.#trees.reduce((worst, tree) =>
      tree.load.debtFiles > worst.load.debtFiles ? tree : worst,
    )
    const debt = `${load.level0Files} files at level 0, and compaction is behind by the work of ${Math.round(load.debtFiles)} files`
    if (before === unlimited) return [{ action: 'begin', cause: debt, cf }]
    if (this.#limit < unlimited) return [{ action: change > 1 ? 'faster' : 'slower', cause: debt, cf }]
    return [{ action: 'end', cause: `clients do not want to write more than compaction can do: ${debt}`, cf }]
  }
}
