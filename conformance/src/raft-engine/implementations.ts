import { writeFile } from 'node:fs/promises'
import { ProgramFailedError, runProgram } from '../child-program.ts'
import type { ClientProgram } from '../client-programs.ts'
import { isNotEmpty, type RegionDump } from './log-model.ts'
import type { Script } from './script.ts'
import { formatScript } from './script.ts'

/** An implementation of the Raft Engine file format. */
export interface LogImplementation {
  readonly name: string
  /** Format versions that the implementation reads and writes. */
  readonly formatVersions: readonly (1 | 2)[]
  /** Whether the implementation supports the `rewrite-append` and `rewrite-rewrite` steps. */
  readonly rewritesOnDemand: boolean
  /** If false, the implementation mistakes atomic group markers for region data. */
  readonly supportsAtomicGroups: boolean
  /**
   * Format versions in which the implementation writes atomic groups. Our engine omits them in version 1, which TiKV
   * 6.1 must be able to read.
   */
  readonly atomicGroupFormatVersions: readonly (1 | 2)[]
  /** Preallocates files. */
  readonly preallocates: boolean
  /**
   * Whether the implementation can recover a log whose tail was overwritten, when the first overwritten entry was in a
   * file that has since been purged. raft-engine 0.2.0 panics in that case, because it mistakes the overwriting append
   * for a write into the compacted range.
   */
  readonly recoversOverwrittenTails: boolean
  /**
   * Runs a script on a directory, creating the directory if needed. The implementation may save the script at
   * `scriptPath`, and then includes that path in error messages.
   */
  run(dir: string, script: Script, scriptPath: string): Promise<void>
  /** Dumps the non-empty regions of a directory. May modify the directory. */
  dump(dir: string): Promise<readonly RegionDump[]>
}

const maxProgramMs = 60_000

/** Wraps the test program of one version of the Rust crate. */
export function createCrateImplementation(
  name: string,
  program: ClientProgram,
  capabilities: Omit<LogImplementation, 'name' | 'run' | 'dump'>,
): LogImplementation {
  const call = async (...args: readonly string[]): Promise<readonly string[]> => {
    const { code, signal, lines, timedOut } = await runProgram(
      program.command,
      [...program.args, ...args],
      maxProgramMs,
      // Keep panic messages to one line.
      { env: { RUST_BACKTRACE: '0' } },
    )
    if (code === 0) return lines
    const exitDescription = timedOut ? `timed out after ${maxProgramMs / 1000} s` : `exited with ${signal ?? code}`
    throw new ProgramFailedError(name, `${args.join(' ')} ${exitDescription}: ${lines.slice(-4).join(' | ')}`)
  }
  return {
    name,
    ...capabilities,
    async run(dir, script, scriptPath) {
      await writeFile(scriptPath, formatScript(script, capabilities.formatVersions.length > 1))
      await call('run', dir, scriptPath)
    },
    async dump(dir) {
      const lines = await call('dump', dir)
      return lines.map((line) => JSON.parse(line) as RegionDump).filter(isNotEmpty)
    },
  }
}
