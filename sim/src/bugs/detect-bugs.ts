import { SeedRunner } from '../seed-runner.ts'
import type { PlantedBug } from './planted-bugs.ts'

export interface DetectionOptions {
  readonly firstSeed: number
  /** Maximum number of seeds to run per bug. If all of them pass, the bug is reported as not caught. */
  readonly maxSeedCount: number
}

/**
 * Mutation testing: injects each bug in turn, runs seeds until one fails, and prints a Markdown table.
 *
 * @returns the names of the bugs that were not caught
 */
export async function detectPlantedBugs(
  bugs: readonly PlantedBug[],
  options: DetectionOptions,
  print: (line: string) => void,
): Promise<string[]> {
  const missed: string[] = []
  const baselineRunner = new SeedRunner()
  print('| Bug | Features | Seeds | Caught by |\n| --- | --- | --- | --- |')
  for (const bug of bugs) {
    const outcome = await detectBug(bug, options, baselineRunner).catch((error: Error) => {
      missed.push(bug.name)
      return `NOT CAUGHT | ${error.message.replaceAll('\n', ' ')}`
    })
    const mode = (['kv', 'lasting'] as const).find((name) => bug.seedOptions?.[name])
    const features = mode ?? bug.seedOptions?.features?.join(', ') ?? 'random'
    print(`| ${bug.name} | ${features} | ${outcome} |`)
  }
  await baselineRunner.close()
  return missed
}

async function detectBug(
  bug: PlantedBug,
  { firstSeed, maxSeedCount }: DetectionOptions,
  baselineRunner: SeedRunner,
): Promise<string> {
  const runner = new SeedRunner({ bug })
  try {
    for (let seed = firstSeed; seed < firstSeed + maxSeedCount; seed++) {
      const [violation] = (await runner.run(seed, bug.seedOptions ?? {})).violations
      if (violation === undefined) continue
      if (violation.includes('ReferenceError')) throw new Error(`the planted code is out of date: ${violation}`)
      const [baselineViolation] = (await baselineRunner.run(seed, bug.seedOptions ?? {})).violations
      if (baselineViolation !== undefined)
        throw new Error(`seed ${seed} also fails without the bug: ${baselineViolation}`)
      return `${seed - firstSeed + 1} | ${violation.split('\n')[0]!.slice(0, 160)}`
    }
    throw new Error(`all ${maxSeedCount} seeds passed`)
  } finally {
    await runner.close()
  }
}
