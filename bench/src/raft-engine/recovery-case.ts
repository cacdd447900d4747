import { writeFileSync } from 'node:fs'
import type { SeededRandom } from '@stratakv/core'
import type { Report } from '../report.ts'
import { median, reportComparison } from './comparison.ts'
import type { EngineOptions } from './open-engine.ts'
import type { Fill, RecoverResult } from './trial.ts'
import { runTrial, type Variant } from './variants.ts'
import { shuffled } from './write-cases.ts'

export interface RecoveryCase {
  readonly name: string
  readonly fill: Fill
  readonly options: EngineOptions
  /** The engines that use Raft Engine's file format. They all open the same files. */
  readonly variants: readonly Variant[]
  readonly roundCount: number
  readonly random: SeededRandom
  readonly report: Report
}

/** Target: recovery takes at most twice as long as with the Rust raft-engine crate. */
const crateGoal = 2

/** Measures the time to open a cleanly closed log. Returns the goals that were missed. */
export async function compareRecovery(benchCase: RecoveryCase): Promise<readonly string[]> {
  const { fill, options, variants, report } = benchCase
  await runTrial({ type: 'fill', variant: 'raft-engine', options, fill })
  const results = new Map<string, RecoverResult[]>(variants.map(({ name }) => [name, []]))
  for (let round = 0; round < benchCase.roundCount; round++) {
    for (const variant of shuffled(variants, benchCase.random)) {
      dropPageCache()
      const result = await variant.recover(options)
      if (result.regions !== fill.regions || result.entries !== Math.ceil(fill.entries / fill.regions) * fill.regions) {
        throw new Error(
          `${variant.name} did not recover what was written: ${result.entries} entries in ${result.regions} regions`,
        )
      }
      results.get(variant.name)!.push(result)
    }
  }
  return reportComparison(report, {
    case: benchCase.name,
    unit: 'ms',
    better: 'lower',
    goals: { crate: crateGoal },
    values: new Map(
      [...results].map(([variant, recoveries]) => [variant, median(recoveries.map(({ openMs }) => openMs))]),
    ),
  })
}

const dropCachesPath = '/proc/sys/vm/drop_caches'

/** Whether this process may drop the page cache. */
export function canDropPageCache(): boolean {
  try {
    dropPageCacheOrThrow()
    return true
  } catch {
    return false
  }
}

function dropPageCache(): void {
  try {
    dropPageCacheOrThrow()
  } catch {
    // The page cache then stays warm for all engines, as the report header states.
  }
}

function dropPageCacheOrThrow(): void {
  writeFileSync(dropCachesPath, '1')
}
