import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { seededRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { checkLog, convertLog } from '@stratakv/raft-engine/tools'
import { summarizeDirectory } from './directory-summary.ts'
import { createAppendStep } from './final-steps.ts'
import type { LogImplementation } from './implementations.ts'
import { InteropError } from './interop.ts'
import { firstDifference, LogModel, type RegionDump } from './log-model.ts'
import { randomScript } from './random-script.ts'
import type { Script } from './script.ts'

/**
 * Checks format conversion. `writer` writes a log directory, `convertLog` converts it to each format version, and every
 * reader of that version must find the original contents.
 *
 * The directory includes rewrite queue files, and atomic groups if the writer creates them. The version 1 output must
 * not contain atomic groups, because the Rust crate raft-engine 0.2.0 reads that version and does not support them.
 * Although the writer ends with a crash, `checkLog` must find no problem in the original or the converted directory.
 */
export async function checkConversion(
  writer: LogImplementation,
  implementations: readonly LogImplementation[],
  seed: number,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-exchange-converted-'))
  try {
    const formatVersion = writer.formatVersions.at(-1)!
    const dir = join(directory, 'written')
    const model = new LogModel()
    const openOptions = { formatVersion, targetFileSize: 131_072, compressionThreshold: 8192 } as const
    const script = randomScript({
      random: seededRandom(seed).fork(`convert ${writer.name}`),
      model,
      writeCount: 150,
      maxDataBytes: 60_000,
      // raft-engine 0.2.0 cannot recover overwritten log tails once the file with the original entries has been purged.
      overwritesLogTails: false,
      emptiesLogs: false,
      open: openOptions,
      periodicSteps: writer.rewritesOnDemand ? [{ step: { type: 'rewrite-append' }, every: 30 }] : [],
    })
    const atomicGroupSteps: Script = writer.rewritesOnDemand
      ? [createAppendStep(model, 8, 50_000), { type: 'rewrite-append' }, { type: 'rewrite-rewrite' }]
      : []
    await writer.run(dir, [...script, ...atomicGroupSteps, { type: 'crash' }], join(directory, 'written.script'))
    const { hasAtomicGroups } = await summarizeDirectory(dir)
    failIf(
      hasAtomicGroups === writer.rewritesOnDemand ? undefined : 'atomic groups were unexpectedly present or missing',
    )
    const expected = await dumpCopy(writer, dir)

    const deps = { fileSystem: createNodeFileSystem() }
    for (const version of [1, 2] as const) {
      const target = join(directory, `v${version}`)
      await convertLog(deps, { paths: [dir], target, version })
      for (const checked of [dir, target]) {
        const { findings } = await checkLog(deps, { paths: [checked] })
        failIf(findings.find(({ severity }) => severity !== 'info')?.detail)
      }
      for (const reader of implementations.filter((implementation) =>
        implementation.formatVersions.includes(version),
      )) {
        const difference = firstDifference(expected, await dumpCopy(reader, target))
        failIf(difference && `version ${version}, read by ${reader.name}: ${difference}`)
      }
    }
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error)
    throw new InteropError(`${text} (seed ${seed})`, { cause: error })
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

/** Dumps a copy of the directory, because opening it for reading may modify it. */
async function dumpCopy(implementation: LogImplementation, dir: string): Promise<readonly RegionDump[]> {
  const copy = `${dir}.read`
  await cp(dir, copy, { recursive: true })
  try {
    return await implementation.dump(copy)
  } finally {
    await rm(copy, { recursive: true, force: true })
  }
}

function failIf(failure: string | undefined): void {
  if (failure !== undefined) throw new InteropError(failure)
}
