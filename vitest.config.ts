import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { canLoadRocksdb, RocksdbSkipReporter } from './test/rocksdb-availability.ts'
import { SlowTestReporter } from './test/slow-test-reporter.ts'
import { type Tier, tags, tiers } from './test/tiers.ts'

/** Tests run on the sources: every package is found through the `stratakv-source` export condition, so nothing must be built first. */
const conditions = ['stratakv-source', 'node', 'import', 'default']
const typescriptLoader = new URL('test/run-typescript.mjs', import.meta.url).href

process.env.STRATA_INVARIANTS ??= '1' // Workers and child processes inherit it: see `checksInvariants` in core.

const hasRocksdb = canLoadRocksdb()
// Otherwise a broken install would make the merge gate skip the default engine.
if (!hasRocksdb && process.env.STRATA_REQUIRE_ROCKSDB) throw new Error("RocksDB's binary does not load")

function tierOptions(tier: Tier) {
  class TierSequencer extends BaseSequencer {
    override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
      const sorted = await super.sort(files.filter(({ moduleId }) => tier.mayRun(moduleId)))
      // Starting V8's profiler takes longer the more code a process has loaded.
      const rank = ({ moduleId }: TestSpecification) => (moduleId.includes('/packages/profiler/') ? 0 : 1)
      return sorted.sort((left, right) => rank(left) - rank(right))
    }
  }
  return {
    tagsFilter: [tier.filter],
    sequence: { sequencer: TierSequencer },
    passWithNoTests: tier === tiers.package,
    // Makes `forSeeds` of packages/testkit try a tenth of the seeds.
    ...(tier !== tiers.seeds && { env: { STRATA_QUICK: '10' } }),
    reporters: [new SlowTestReporter(), ...(hasRocksdb ? [] : [new RocksdbSkipReporter()]), 'default'],
    // The reporter lists the tests that take longer than this.
    slowTestThreshold: 2000,
    // People wait for these tiers, whose tests need about two seconds. A poll ends first, because its error says more.
    ...((tier === tiers.quick || tier === tiers.package) && { expect: { poll: { timeout: 50_000 } } }),
    ...(tier === tiers.quick && { testTimeout: 60_000, hookTimeout: 60_000 }),
  }
}

// Vitest also finds this file from the directory of a package, and then runs the tests of that package.
export default defineConfig(({ mode }) => ({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    include: ['**/*.test.ts'],
    exclude: ['**/node_modules/**', '**/dist/**', '**/target/**'],
    setupFiles: ['fixed-seed.ts', ...(process.env.STRATA_WARNINGS_FILE ? ['collect-garbage.ts'] : [])].map((name) =>
      fileURLToPath(new URL(`test/${name}`, import.meta.url)),
    ),
    tags: [
      ...tags,
      { name: 'rocksdb', description: 'is skipped where RocksDB does not load', ...(!hasRocksdb && { skip: true }) },
    ],
    // Turborepo tests two packages at a time.
    maxWorkers: process.env.TURBO_HASH === undefined ? '100%' : '50%',
    // Files share a process and the modules in it, which are loaded once instead of once per file.
    isolate: false,
    // Node loads the modules itself. In modules that Vite loads, each use of an import is a call of a getter: tests then need a quarter
    // more CPU time. Only `vi.mock` would need Vite.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // A larger young generation spares the collector most of the tests' short-lived objects.
    execArgv: ['--max-semi-space-size=64', '--import', typescriptLoader],
    // Only catches hangs. A slow or busy machine must not fail a test.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 600_000 } },
    ...(mode in tiers && tierOptions(tiers[mode as keyof typeof tiers])),
  },
}))
