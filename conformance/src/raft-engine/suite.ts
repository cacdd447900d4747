import type { Suite, SuiteContext } from '../client-suites.ts'
import type { TestReporter } from '../test-reporter.ts'
import { checkConversion } from './conversion.ts'
import { checkFileSequenceGap } from './gap.ts'
import { createCrateImplementation, type LogImplementation } from './implementations.ts'
import { canWrite, runInteropCase, scenarios } from './interop.ts'
import { ourImplementation } from './our-implementation.ts'

/** The seed if `--seed` is not given. */
const defaultSeed = 6001
const longSeedCount = 20
/** Number of cases that run concurrently. They mostly wait for the disk. */
const caseConcurrency = 3

export const raftEngineSuites: readonly Suite[] = [
  { name: 'raft-engine', languages: ['raft-engine'], run: runInteropSuite },
]

/**
 * Runs every combination of writer, format version, compression and scenario. Every implementation that supports the
 * resulting directory reads it and then writes more data to a copy.
 */
async function runInteropSuite({ programs, reporter, long, seed }: SuiteContext): Promise<void> {
  const implementations: readonly LogImplementation[] = [
    createCrateImplementation('0.2.0', programs.get('raftEngine02'), {
      formatVersions: [1],
      rewritesOnDemand: false,
      supportsAtomicGroups: false,
      atomicGroupFormatVersions: [],
      preallocates: true,
      recoversOverwrittenTails: false,
    }),
    createCrateImplementation('0.4.2', programs.get('raftEngine04'), {
      formatVersions: [1, 2],
      rewritesOnDemand: true,
      supportsAtomicGroups: true,
      atomicGroupFormatVersions: [1, 2],
      preallocates: true,
      recoversOverwrittenTails: true,
    }),
    ourImplementation,
  ]
  const firstSeed = seed ?? defaultSeed
  const seeds = Array.from({ length: long ? longSeedCount : 1 }, (_, index) => firstSeed + index)
  const cases = implementations.flatMap((writer) =>
    writer.formatVersions.flatMap((formatVersion) =>
      [false, true].flatMap((compressed) =>
        scenarios
          .filter((scenario) => canWrite(writer, scenario, formatVersion))
          .map((scenario) => ({ writer, formatVersion, compressed, scenario })),
      ),
    ),
  )
  const runWorker = async (): Promise<void> => {
    for (let testCase = cases.shift(); testCase !== undefined; testCase = cases.shift()) {
      const { writer, formatVersion, compressed, scenario } = testCase
      const name = `raft-engine/${writer.name}-v${formatVersion}${compressed ? '-lz4' : ''}-${scenario.name}`
      try {
        const readers = new Set<string>()
        for (const seed of seeds) {
          for (const reader of await runInteropCase({ ...testCase, implementations, seed })) readers.add(reader.name)
        }
        reporter.pass(name, `read and appended to by ${[...readers].join(', ')}`)
      } catch (error) {
        reporter.fail(name, errorMessage(error))
      }
    }
  }
  await Promise.all(Array.from({ length: caseConcurrency }, runWorker))
  await checkGapRejected(reporter, implementations[1]!, firstSeed)
  for (const writer of implementations) await runConversionCases(reporter, writer, implementations, seeds)
}

async function runConversionCases(
  reporter: TestReporter,
  writer: LogImplementation,
  implementations: readonly LogImplementation[],
  seeds: readonly number[],
): Promise<void> {
  const name = `raft-engine/${writer.name}-converted`
  try {
    for (const seed of seeds) await checkConversion(writer, implementations, seed)
    reporter.pass(name, 'converted to both format versions with unchanged contents')
  } catch (error) {
    reporter.fail(name, errorMessage(error))
  }
}

async function checkGapRejected(reporter: TestReporter, writer: LogImplementation, seed: number): Promise<void> {
  const name = `raft-engine/${writer.name}-v2-gap`
  try {
    await checkFileSequenceGap(writer, seed)
    reporter.pass(name, 'rejected by StrataKV, except in tolerate-any-corruption mode')
  } catch (error) {
    reporter.fail(name, errorMessage(error))
  }
}

function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
