import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { seededRandom } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { type DirectorySummary, summarizeDirectory } from './directory-summary.ts'
import { compactAll, createAppendStep, createAtomicGroupPurgeSteps, createPutStep } from './final-steps.ts'
import type { LogImplementation } from './implementations.ts'
import { firstDifference, firstDifferenceAfterPurge, LogModel, type RegionDump } from './log-model.ts'
import { type RandomScriptOptions, randomScript } from './random-script.ts'
import type { OpenOptions, Script, Step } from './script.ts'

/** A sequence of operations that produces a log directory in a particular state. */
export interface Scenario {
  readonly name: string
  readonly formatVersions: readonly (1 | 2)[]
  /** Requires a writer that can rewrite queues on demand. */
  readonly needsOnDemandRewrite?: boolean
  /**
   * Whether data is copied to the rewrite queue. If so, deleted data may reappear after a purge: see
   * `firstDifferenceAfterPurge`.
   */
  readonly rewritesData: boolean
  readonly overwritesLogTails: boolean
  /**
   * Whether the directory contains atomic groups. If so, readers that do not support them are skipped, because they
   * would mistake the group markers for user data.
   */
  readonly hasAtomicGroups?: boolean
  readonly open?: Omit<OpenOptions, 'formatVersion' | 'compressionThreshold'>
  readonly writeCount: number
  readonly maxDataBytes: number
  readonly periodicSteps?: RandomScriptOptions['periodicSteps']
  /** If set, the engine is closed and reopened once per this many writes. */
  readonly reopenEvery?: number
  /** Format version with which the engine is first opened, if it differs from the test case's format version. */
  readonly firstFormatVersion?: 1
  readonly finalSteps?: (model: LogModel) => Script
  /**
   * Checks that the directory is in the state that this scenario should produce. Returns a description of what is
   * missing, or `undefined`.
   */
  findMissingProperty(summary: DirectorySummary, writer: LogImplementation): string | undefined
}

export const smallFileOptions = { targetFileSize: 16_384, purgeThreshold: 65_536, purgeRewriteThreshold: 32_768 }

export const scenarios: readonly Scenario[] = [
  {
    name: 'plain',
    formatVersions: [1, 2],
    rewritesData: false,
    overwritesLogTails: true,
    open: { targetFileSize: 16_384 },
    writeCount: 120,
    maxDataBytes: 20_000,
    reopenEvery: 50,
    findMissingProperty: () => undefined,
  },
  {
    name: 'both-versions',
    formatVersions: [2],
    rewritesData: false,
    overwritesLogTails: true,
    open: { targetFileSize: 16_384 },
    writeCount: 120,
    maxDataBytes: 20_000,
    reopenEvery: 50,
    firstFormatVersion: 1,
    findMissingProperty: ({ formatVersions }) => (formatVersions.has(1) ? undefined : 'no file has format version 1'),
  },
  {
    name: 'crashed',
    formatVersions: [1, 2],
    rewritesData: false,
    overwritesLogTails: true,
    writeCount: 60,
    maxDataBytes: 20_000,
    finalSteps: () => [{ type: 'crash' }],
    findMissingProperty: ({ hasZeroTail }, { preallocates }) => {
      return hasZeroTail === preallocates
        ? undefined
        : 'zeros after the last batch were unexpectedly present or missing'
    },
  },
  {
    name: 'purged',
    formatVersions: [1, 2],
    rewritesData: true,
    overwritesLogTails: false,
    open: smallFileOptions,
    writeCount: 400,
    maxDataBytes: 4_000,
    periodicSteps: [{ step: { type: 'purge' }, every: 10 }],
    findMissingProperty: ({ isPurged, rewrittenCount }) =>
      isPurged && rewrittenCount > 0 ? undefined : 'expected both a purged file and a rewritten batch',
  },
  {
    name: 'purged-replaced',
    formatVersions: [1, 2],
    rewritesData: true,
    overwritesLogTails: true,
    open: smallFileOptions,
    writeCount: 400,
    maxDataBytes: 4_000,
    periodicSteps: [{ step: { type: 'purge' }, every: 10 }],
    findMissingProperty: ({ isPurged, rewrittenCount }) =>
      isPurged && rewrittenCount > 0 ? undefined : 'expected both a purged file and a rewritten batch',
  },
  {
    name: 'recycled-tail',
    formatVersions: [2],
    rewritesData: true,
    overwritesLogTails: true,
    // The purge threshold is large enough for the engine to recycle every file that a purge frees, so no gap arises
    // between the sequence numbers of the recycled files and those of the log.
    open: { ...smallFileOptions, purgeThreshold: 262_144 },
    writeCount: 400,
    maxDataBytes: 4_000,
    periodicSteps: [{ step: { type: 'purge' }, every: 10 }],
    finalSteps: (model) => [
      compactAll(model),
      { type: 'purge' },
      // The first put fills the file. The second goes into a recycled file, whose old contents remain after it.
      createPutStep(17_000),
      createPutStep(10),
      { type: 'crash' },
    ],
    findMissingProperty: ({ hasStaleTail, hasGap }) =>
      hasStaleTail && !hasGap ? undefined : 'expected a stale file tail and no gap in the file sequence numbers',
  },
  {
    name: 'rewritten',
    formatVersions: [1, 2],
    needsOnDemandRewrite: true,
    rewritesData: true,
    overwritesLogTails: false,
    writeCount: 120,
    maxDataBytes: 4_000,
    periodicSteps: [{ step: { type: 'rewrite-append' }, every: 25 }],
    findMissingProperty: ({ rewrittenCount }) => (rewrittenCount > 0 ? undefined : 'nothing was rewritten'),
  },
  {
    name: 'atomic-groups',
    formatVersions: [1, 2],
    needsOnDemandRewrite: true,
    rewritesData: true,
    overwritesLogTails: true,
    hasAtomicGroups: true,
    writeCount: 150,
    maxDataBytes: 120_000,
    periodicSteps: [
      { step: { type: 'rewrite-append' }, every: 30 },
      { step: { type: 'rewrite-rewrite' }, every: 45 },
    ],
    // Append enough to one region that its rewrite cannot fit in one batch.
    finalSteps: (model) => [
      createAppendStep(model, 8, 50_000),
      { type: 'rewrite-append' },
      { type: 'rewrite-rewrite' },
    ],
    findMissingProperty: ({ hasAtomicGroups }) => (hasAtomicGroups ? undefined : 'no atomic group'),
  },
  {
    name: 'purged-groups',
    formatVersions: [1, 2],
    rewritesData: true,
    overwritesLogTails: true,
    hasAtomicGroups: true,
    open: smallFileOptions,
    writeCount: 100,
    maxDataBytes: 4_000,
    periodicSteps: [{ step: { type: 'purge' }, every: 10 }],
    finalSteps: createAtomicGroupPurgeSteps,
    findMissingProperty: ({ hasAtomicGroups }) => (hasAtomicGroups ? undefined : 'no atomic group'),
  },
]

export interface InteropCase {
  readonly writer: LogImplementation
  /** All implementations, including the writer. */
  readonly implementations: readonly LogImplementation[]
  readonly scenario: Scenario
  readonly formatVersion: 1 | 2
  readonly compressed: boolean
  readonly seed: number
}

/** A directory has unexpected contents. */
export class InteropError extends Error {
  override readonly name = 'InteropError'
}

/**
 * Runs one interoperability case. One implementation writes a directory, and every implementation that can read it must
 * find exactly what was written. Each reader then appends more writes to its own copy of the directory, and all readers
 * must agree on the result. Returns the readers.
 */
export async function runInteropCase(testCase: InteropCase): Promise<readonly LogImplementation[]> {
  const { writer, scenario, formatVersion } = testCase
  const readers = testCase.implementations.filter((implementation) => canRead(implementation, scenario, formatVersion))
  const random = seededRandom(testCase.seed)
  const openOptions: OpenOptions = { formatVersion, compressionThreshold: testCase.compressed ? 1 : 0 }
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-exchange-'))
  try {
    const dir = join(directory, 'written')
    const model = new LogModel()
    const reopen = { type: 'open' as const, options: { ...openOptions, ...scenario.open } } satisfies Step
    const script = randomScript({
      writeCount: scenario.writeCount,
      maxDataBytes: scenario.maxDataBytes,
      overwritesLogTails: scenario.overwritesLogTails,
      emptiesLogs: !scenario.rewritesData,
      periodicSteps: [
        ...(scenario.periodicSteps ?? []),
        ...(scenario.reopenEvery === undefined ? [] : [{ step: reopen, every: scenario.reopenEvery }]),
      ],
      random: random.fork('write'),
      model,
      open: { ...reopen.options, formatVersion: scenario.firstFormatVersion ?? formatVersion },
    })
    const finalSteps = scenario.finalSteps?.(model) ?? []
    for (const step of finalSteps) if (step.type === 'write') for (const change of step.changes) model.apply(change)
    await writer.run(dir, [...script, ...finalSteps], join(directory, 'written.script'))
    const summary = await summarizeDirectory(dir)
    failIf(scenario.findMissingProperty(summary, writer))
    failIf(summary.formatVersions.has(formatVersion) ? undefined : `no file has format version ${formatVersion}`)
    const compressed = summary.compressedCount > 0
    failIf(
      compressed === testCase.compressed ? undefined : `wrong number of compressed batches: ${summary.compressedCount}`,
    )
    const found = await verifyWithAllReaders(directory, dir, readers, model.dump(), scenario.rewritesData)

    for (const implementation of readers) {
      const appendedDir = join(directory, `continued-${implementation.name}`)
      await cp(dir, appendedDir, { recursive: true })
      // Data that reappeared after a purge is part of the log for the next writer.
      const nextModel = LogModel.from(found)
      const appendScript = randomScript({
        random: random.fork(`continue ${implementation.name}`),
        model: nextModel,
        open: openOptions,
        overwritesLogTails: scenario.overwritesLogTails,
        emptiesLogs: !scenario.rewritesData,
        writeCount: 30,
        maxDataBytes: 20_000,
      })
      await implementation.run(appendedDir, appendScript, join(directory, `continued-${implementation.name}.script`))
      await verifyWithAllReaders(directory, appendedDir, readers, nextModel.dump(), scenario.rewritesData).catch(
        (error: unknown) => {
          throw new InteropError(`appended to by ${implementation.name}: ${errorMessage(error)}`, { cause: error })
        },
      )
    }
  } catch (error) {
    throw new InteropError(`${errorMessage(error)} (seed ${testCase.seed})`, { cause: error })
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
  return readers
}

/** Whether an implementation can run the scenario in the given format version. */
export function canWrite(implementation: LogImplementation, scenario: Scenario, formatVersion: 1 | 2): boolean {
  if (!scenario.formatVersions.includes(formatVersion) || !canRead(implementation, scenario, formatVersion))
    return false
  if (scenario.hasAtomicGroups && !implementation.atomicGroupFormatVersions.includes(formatVersion)) return false
  return implementation.rewritesOnDemand || !scenario.needsOnDemandRewrite
}

function canRead(implementation: LogImplementation, scenario: Scenario, formatVersion: 1 | 2): boolean {
  if (scenario.hasAtomicGroups && !implementation.supportsAtomicGroups) return false
  if (scenario.rewritesData && scenario.overwritesLogTails && !implementation.recoversOverwrittenTails) return false
  return implementation.formatVersions.includes(formatVersion)
}

/**
 * Checks that all readers find the expected contents, and returns those contents. Each reader gets its own copy,
 * because opening a directory may modify it.
 */
async function verifyWithAllReaders(
  tempDir: string,
  dir: string,
  readers: readonly LogImplementation[],
  expected: readonly RegionDump[],
  rewritesData: boolean,
): Promise<readonly RegionDump[]> {
  let firstDump: readonly RegionDump[] | undefined
  for (const reader of readers) {
    const copy = join(tempDir, `read-${reader.name}`)
    await cp(dir, copy, { recursive: true })
    const dump = await reader.dump(copy)
    await rm(copy, { recursive: true, force: true })
    const difference = rewritesData ? firstDifferenceAfterPurge(expected, dump) : firstDifference(expected, dump)
    failIf(difference && `read by ${reader.name}: ${difference}`)
    const disagreement = firstDump && firstDifference(firstDump, dump)
    failIf(disagreement && `${reader.name} and ${readers[0]?.name} disagree: ${disagreement}`)
    firstDump ??= dump
  }
  assert(firstDump !== undefined, 'no implementation can read what was written')
  return firstDump
}

function failIf(failure: string | undefined): void {
  if (failure !== undefined) throw new InteropError(failure)
}

function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
