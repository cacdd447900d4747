import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { ProgramFailedError } from './child-program.ts'

/**
 * Compiles `disk-faults/NAME.c` into `directory`.
 *
 * @returns the path of the result, or what is missing on this machine
 * @throws ProgramFailedError if the compiler rejects the file
 */
export function buildDiskFault(
  name: 'power-off' | 'faulty-sync',
  directory: string,
): { readonly path: string } | { readonly missing: string } {
  if (process.platform !== 'linux') return { missing: 'needs Linux' }
  const [source, path] = [join(import.meta.dirname, '..', 'disk-faults', `${name}.c`), join(directory, name)]
  const flags = name === 'faulty-sync' ? ['-shared', '-fPIC'] : []
  const { error, status, stderr } = spawnSync('cc', ['-std=c23', '-O1', ...flags, '-o', path, source], {
    encoding: 'utf8',
  })
  if (error !== undefined) return { missing: 'needs a C compiler, cc' }
  if (status !== 0) throw new ProgramFailedError('cc', stderr)
  return { path }
}
