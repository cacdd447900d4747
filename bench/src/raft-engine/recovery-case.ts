import { writeFileSync } from 'node:fs'
import type { SeededRandom } from '@stratakv/core'
import type { Report } from '../report.ts'
import { median, reportComparison } from './comparison.ts'
import type { SideOptions } from './side.ts'
import { runTrial, type Side } from './sides.ts'
import type { Fill, RecoverResult } from './trial.ts'
import { shuffled } from './write-cases.ts'

export interface RecoveryCase {
  readonly name: string
  readonly fill: Fill
  readonly options: SideOptions
  /** The engines that share the file format. They open the same files. */
  readonly sides: readonly Side[]
  readonly roundCount: number
  readonly random: SeededRandom
  readonly report: Report
}

/** Target: recovery takes at most twice as long as with the Rust crate. */
const crateGoal = 2

/** Measures the time to open a cleanly closed log. Returns the goals that were missed. */
export async function compareRecovery(test: RecoveryCase): Promise<readonly string[]> {
  const { fill, options, sides, report } = test
  await runTrial({ type: 'fill', side: 'raft-engine', options, fill })
  const results = new Map<string, RecoverResult[]>(sides.map(({ name }) => [name, []]))
  for (let round = 0; round < test.roundCount; round++) {
    for (const side of shuffled(sides, test.random)) {
      dropPageCache()
      const result = await side.recover(options)
      if (result.regions !== fill.regions || result.entries !== Math.ceil(fill.entries / fill.regions) * fill.regions) {
        throw new Error(`${side.name} found ${result.entries} entries of ${result.regions} regions`)
      }
      results.get(side.name)!.push(result)
    }
  }
  return reportComparison(report, {
    case: test.name,
    unit: 'ms',
    better: 'lower',
    goals: { crate: crateGoal },
    values: new Map([...results].map(([side, opened]) => [side, median(opened.map(({ openMs }) => openMs))])),
  })
}

const dropCachesPath = '/proc/sys/vm/drop_caches'

/** Whether this process may drop the page cache. */
export function canDropPageCache(): boolean {
  try {
    dropPageCacheNow()
    return true
  } catch {
    return false
  }
}

function dropPageCache(): void {
  try {
    dropPageCacheNow()
  } catch {
    // The cache then stays warm for all engines, as the report header states.
  }
}

function dropPageCacheNow(): void {
  writeFileSync(dropCachesPath, '1')
}
