import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'

/** Tests run on the sources: every package is found through the `stratakv-source` export condition, so nothing must be built first. */
const conditions = ['stratakv-source', 'node', 'import', 'default']
const typescriptLoader = new URL('test/run-typescript.mjs', import.meta.url).href

const directories = ['packages/*', 'wasm', 'examples/*', 'bench', 'conformance', 'sim', 'fuzz', '.']

export default defineConfig({
  test: {
    // Vitest's default leaves a core to the watcher, which on two cores is half of the machine.
    maxWorkers: availableParallelism(),
    tags: [
      { name: 'long', description: 'many seeds, kills or files: takes more than a few seconds', timeout: 1_800_000 },
      { name: 'tools', description: 'needs what `node tools/run.mjs` installs' },
      { name: 'native', description: 'needs `npm run build:native`' },
    ],
    projects: ['unit', 'compliance'].map((name) => ({
      resolve: { conditions },
      ssr: { resolve: { conditions } },
      test: {
        name,
        include: directories.map(
          (directory) => `${directory}/test/**/*${name === 'compliance' ? 'compliance' : ''}.test.ts`,
        ),
        exclude: ['**/node_modules/**', ...(name === 'unit' ? ['**/*compliance.test.ts'] : [])],
        // Files share a process and the modules in it, which are loaded once instead of three hundred times.
        isolate: false,
        // Node loads the modules itself. In modules that Vite loads, each use of an import is a call of a getter: tests then need a quarter
        // more CPU time. Only `vi.mock` would need Vite.
        experimental: { viteModuleRunner: false, nodeLoader: false },
        execArgv: ['--import', typescriptLoader],
        // Only catches hangs. A slow or busy machine must not fail a test.
        testTimeout: 600_000,
        hookTimeout: 600_000,
        expect: { poll: { timeout: 600_000 } },
      },
    })),
  },
})
