import { readFileSync } from 'node:fs'

/** See "Test tiers" in CONTRIBUTING.md. */
export const tags = [
  { name: 'slow', description: 'left out of the root `npm test` to keep that at two minutes' },
  { name: 'long', description: 'takes more than about two seconds', timeout: 1_800_000 },
  { name: 'tools', description: 'needs what `node tools/run.mjs` installs' },
  { name: 'native', description: 'needs `npm run build:native`' },
  {
    name: 'low-risk',
    description: 'exempts `long` and `tools` tests that guard neither data nor access from `.ci/run`',
  },
]

export interface Tier {
  /** Selects the tests, in the syntax of Vitest's `--tags-filter`. */
  readonly filter: string
  /** False if the filter selects no test of a file. Vitest would load it only to skip its tests. */
  mayRun(path: string): boolean
}

function readTags(path: string) {
  const source = readFileSync(path, 'utf8')
  const ofFile = [...source.matchAll(/@module-tag ([\w-]+)/g)].map(([, name]) => name!)
  return { ofFile, hasTaggedTests: /\btags\b/.test(source) }
}

function without(...names: string[]): Tier {
  return {
    filter: names.map((name) => `!${name}`).join(' && '),
    mayRun: (path) => !readTags(path).ofFile.some((name) => names.includes(name)),
  }
}

/** The tiers by Vitest's `--mode`. Without a mode, all tests run. */
export const tiers = {
  /** `npm test`. */
  quick: without('slow', 'long', 'tools', 'native'),
  /** `npm test -w PACKAGE` and `turbo run test`. */
  package: without('long', 'tools', 'native'),
  /** What `.ci/run` adds to `npm test`. A tagged test is in it unless it opts out. */
  merge: {
    filter: '!native && ((slow && !long && !tools) || ((long || tools) && !low-risk))',
    mayRun(path) {
      const { ofFile, hasTaggedTests } = readTags(path)
      return ofFile.length > 0 || hasTaggedTests
    },
  },
  /** `npm run test:all -- --suite nightly`: the tests of which the other tiers try only a tenth of the seeds. */
  seeds: { filter: '!native', mayRun: (path) => readFileSync(path, 'utf8').includes('forSeeds') },
  /** `npm run test:all -- --suite release`: the tests that have opted out of `merge`. */
  'low-risk': {
    filter: '!native && (long || tools) && low-risk',
    mayRun: (path) => readFileSync(path, 'utf8').includes('low-risk'),
  },
} satisfies Record<string, Tier>
