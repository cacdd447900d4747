import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { SeedOptions } from './run-seed.ts'

const directory = join(import.meta.dirname, '..', 'seeds')

export interface SeedRun {
  readonly seed: number
  readonly options: SeedOptions
}

/** Loads the seeds that have failed in the past. CI runs them on every change. */
export function loadRegressionSeeds(): SeedRun[] {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as SeedRun)
    .sort((left, right) => left.seed - right.seed)
}

/**
 * Saves a failing seed, to be committed together with its fix.
 *
 * @returns the path of the file
 */
export function saveRegressionSeed({ seed, options }: SeedRun, violation: string): string {
  const path = join(directory, `${options.kv ? 'kv-' : options.lasting ? 'lasting-' : ''}${seed}.json`)
  const record = { seed, options, commit: gitRevision(), violation: violation.split('\n')[0] }
  writeFileSync(path, `${JSON.stringify(record, null, 2)}\n`)
  return relative(process.cwd(), path)
}

export function gitRevision(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim()
  } catch {
    return 'unknown'
  }
}
