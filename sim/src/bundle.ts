import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { applyPlantedBug, codeChangesOf } from './bugs/plant.ts'
import type { PlantedBug } from './bugs/planted-bugs.ts'
import { processCodePlugin } from './kv/bundle-process-code.ts'
import { filesWithLimits, injectLimits } from './limits.ts'

const root = join(import.meta.dirname, '..', '..')

/**
 * Bundles the seed worker from the sources of all packages. Makes the limits listed in `tinyLimits` overridable, and
 * applies the source mutations of `bug`, if given.
 *
 * @throws Error if a file or pattern to be changed is not in the bundle
 */
export async function bundleWorker(outfile: string, bug: PlantedBug | undefined): Promise<void> {
  const files = [...filesWithLimits, ...(bug === undefined ? [] : codeChangesOf(bug).map(({ file }) => file))]
  const filesByPath = new Map(files.map((file) => [join(root, 'packages', file), file]))
  const pending = new Map(filesByPath)
  const rewrite: Plugin = {
    name: 'rewrite',
    setup(bundler) {
      bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const file = filesByPath.get(path)
        if (file === undefined) return undefined
        pending.delete(path)
        const source = await readFile(path, 'utf8')
        return {
          loader: 'ts',
          contents: injectLimits(file, bug === undefined ? source : applyPlantedBug(file, source, bug)),
        }
      })
    },
  }
  await build({
    absWorkingDir: root,
    entryPoints: ['sim/src/seed-worker.ts'],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    conditions: ['stratakv-source'],
    // These packages contain native code, which cannot be bundled.
    external: ['@datadog/pprof', 'fs-native-extensions'],
    banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url);" },
    define: { 'process.env.STRATA_INVARIANTS': '"1"' },
    plugins: [processCodePlugin(root, rewrite), rewrite],
    logLevel: 'silent',
  })
  if (pending.size > 0) {
    throw new Error(
      `the simulator does not load ${[...pending.values()].join(', ')}; update sim/src/limits.ts or the planted bug`,
    )
  }
}
