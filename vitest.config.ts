import { readFileSync } from 'node:fs'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { SlowTestReporter } from './test/slow-test-reporter.ts'

/** Tests run on the sources: every package is found through the `stratakv-source` export condition, so nothing must be built first. */
const conditions = ['stratakv-source', 'node', 'import', 'default']
const typescriptLoader = new URL('test/run-typescript.mjs', import.meta.url).href

process.env.STRATA_INVARIANTS ??= '1' // Workers and child processes inherit it: see `checksInvariants` in core.

const tags = [
  { name: 'long', description: 'takes more than about two seconds', timeout: 1_800_000 },
  { name: 'tools', description: 'needs what `node tools/run.mjs` installs' },
  { name: 'native', description: 'needs `npm run build:native`' },
]

/** Leaves out the files that have a tag as a whole. Vitest would load them only to skip their tests. */
class UntaggedFiles extends BaseSequencer {
  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return super.sort(files.filter(({ moduleId }) => !/@module-tag /.test(readFileSync(moduleId, 'utf8'))))
  }
}

/** `--mode quick`, which `npm test` uses. */
const quick = {
  tagsFilter: tags.map(({ name }) => `!${name}`),
  sequence: { sequencer: UntaggedFiles },
  passWithNoTests: true,
  // Makes `forSeeds` of packages/testkit try a tenth of the seeds.
  env: { STRATA_QUICK: '10' },
  reporters: [['default', { summary: false }] as ['default', object], new SlowTestReporter()],
}

// Vitest also finds this file from the directory of a package, and then runs the tests of that package.
export default defineConfig(({ mode }) => ({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    include: ['**/*.test.ts'],
    exclude: ['**/node_modules/**', '**/dist/**', '**/target/**'],
    tags,
    // Turborepo tests two packages at a time.
    maxWorkers: process.env.TURBO_HASH === undefined ? '100%' : '50%',
    // Files share a process and the modules in it, which are loaded once instead of once per file.
    isolate: false,
    // Node loads the modules itself. In modules that Vite loads, each use of an import is a call of a getter: tests then need a quarter
    // more CPU time. Only `vi.mock` would need Vite.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    execArgv: ['--import', typescriptLoader],
    // Only catches hangs. A slow or busy machine must not fail a test.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 600_000 } },
    ...(mode === 'quick' && quick),
  },
}))
