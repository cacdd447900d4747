import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RaftLogCorruptionError, seededRandom } from '@stratakv/core'
import { summarizeDirectory } from './directory-summary.ts'
import { compactAll, createPutStep } from './final-steps.ts'
import type { LogImplementation } from './implementations.ts'
import { InteropError, smallFileOptions } from './interop.ts'
import { firstDifference, LogModel } from './log-model.ts'
import { dumpWithOurEngine } from './our-implementation.ts'
import { randomScript } from './random-script.ts'
import type { Script } from './script.ts'

/**
 * Checks the handling of a gap in the file sequence numbers. After a crash, the Rust crate raft-engine 0.4.2 can leave
 * recycled files whose sequence numbers are separated from those of the live log by a gap. On recovery, the crate
 * silently drops the files before the gap. An accidentally deleted file leaves the same kind of gap, so our engine
 * rejects such a directory unless the recovery mode is `tolerate-any-corruption`.
 */
export async function checkFileSequenceGap(writer: LogImplementation, seed: number): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-exchange-gap-'))
  try {
    const dir = join(directory, 'written')
    const model = new LogModel()
    const script = randomScript({
      random: seededRandom(seed).fork('gap'),
      model,
      writeCount: 400,
      maxDataBytes: 4_000,
      overwritesLogTails: true,
      emptiesLogs: false,
      open: { formatVersion: 2, ...smallFileOptions },
      periodicSteps: [{ step: { type: 'purge' }, every: 10 }],
    })
    // Purge more files in one go than can be kept for recycling.
    const finalSteps: Script = [
      compactAll(model),
      ...Array.from({ length: 20 }, () => createPutStep(17_000)),
      { type: 'purge' },
      createPutStep(10),
      { type: 'crash' },
    ]
    await writer.run(dir, [...script, ...finalSteps], join(directory, 'written.script'))
    if (!(await summarizeDirectory(dir)).hasGap)
      throw new InteropError(`the writer did not leave the expected gap in the file sequence numbers (seed ${seed})`)

    const crateCopy = join(directory, 'theirs')
    await cp(dir, crateCopy, { recursive: true })
    const expected = await writer.dump(crateCopy)
    const rejected = await dumpWithOurEngine(dir).then(
      () => false,
      (error: unknown) => error instanceof RaftLogCorruptionError,
    )
    if (!rejected) throw new InteropError(`a directory with a gap was not rejected (seed ${seed})`)
    const difference = firstDifference(expected, await dumpWithOurEngine(dir, 'tolerate-any-corruption'))
    if (difference !== undefined) throw new InteropError(`${difference} (seed ${seed})`)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
