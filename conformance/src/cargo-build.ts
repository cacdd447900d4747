import { copyFile, mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { ProgramFailedError, runProgram } from './child-program.ts'
import type { ClientProgram } from './client-programs.ts'

/** Build timeout. The first build compiles more than a hundred crates, which takes several minutes on two cores. */
const maxBuildMs = 30 * 60_000

export interface CargoBuildOptions {
  /** Path of the `conformance` directory. */
  readonly conformanceDir: string
  /** The crate's directory, relative to `conformanceDir`. */
  readonly crate: string
  readonly profile: 'debug' | 'release'
}

/**
 * Builds a crate with the versions pinned in its Cargo.lock. Returns a function that looks up the crate's binaries in
 * `.bin` by name.
 *
 * Cargo's target directory is `.bin/cargo`, or `CARGO_TARGET_DIR` if set. Several checkouts of the repository may share
 * the latter and overwrite each other's binaries, so the binaries are copied out of the target directory.
 * @throws ProgramFailedError with the last lines of the compiler output
 */
export async function cargoBuild(
  { conformanceDir, crate, profile }: CargoBuildOptions,
  binaryNames: readonly string[],
): Promise<(name: string) => ClientProgram> {
  const outputDir = join(conformanceDir, '.bin', crate)
  const targetDir = process.env.CARGO_TARGET_DIR ?? join(conformanceDir, '.bin', 'cargo')
  const args = ['build', '--locked', ...(profile === 'release' ? ['--release'] : [])]
  const { code, lines } = await runProgram('cargo', args, maxBuildMs, {
    cwd: join(conformanceDir, crate),
    env: { CARGO_TARGET_DIR: targetDir },
  })
  if (code !== 0) throw new ProgramFailedError('cargo build', lines.slice(-20).join('\n'))
  await mkdir(outputDir, { recursive: true })
  for (const name of binaryNames) {
    // An executable that is running cannot be overwritten, but it can be replaced by a rename.
    const tempPath = join(outputDir, `${name}.${process.pid}`)
    await copyFile(join(targetDir, profile, name), tempPath)
    await rename(tempPath, join(outputDir, name))
  }
  return (name) => ({ command: join(outputDir, name), args: [] })
}
