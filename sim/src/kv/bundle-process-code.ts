import { join, relative, resolve, sep } from 'node:path'
import { build, type Plugin } from 'esbuild'

/** The sources of which each simulated process has its own instance, relative to `packages/`. */
const perProcessSources = [
  'kv/src/',
  'server/src/embedded/',
  // These two start the gRPC server.
  'server/src/node/assemble-node.ts',
  'server/src/runtime/ports.ts',
]

/**
 * Implements `loadProcessCode` in the simulator's bundle: it wraps a CommonJS bundle of the per-process sources in a
 * function, whose `require` returns the shared modules with the platform's overrides.
 *
 * @param rewrite plants bugs
 */
export function processCodePlugin(root: string, rewrite: Plugin): Plugin {
  const packages = join(root, 'packages')
  return {
    name: 'process-code',
    setup(bundler) {
      bundler.onLoad({ filter: /world[/\\]process-code\.ts$/ }, async () => {
        const { code, imports } = await bundleSources(packages, rewrite)
        const contents = `
          ${imports.map((name, index) => `import * as shared${index} from '${name}'`).join('\n')}
          const sharedModules = { ${imports.map((name, index) => `'${name}': shared${index}`).join(', ')} }
          function evaluate(module, require, process) {
            ${code}
            return module.exports
          }
          export function loadProcessCode({ overrides, process }) {
            const modules = {}
            return evaluate({}, (name) => (modules[name] ??= { ...sharedModules[name], ...overrides[name] }), process)
          }`
        return { contents, resolveDir: packages }
      })
    },
  }
}

async function bundleSources(packages: string, rewrite: Plugin): Promise<{ code: string; imports: string[] }> {
  const imports = new Set<string>()
  const share = (path: string) => {
    imports.add(path)
    return { path, external: true }
  }
  const shareOthers: Plugin = {
    name: 'share-others',
    setup(bundler) {
      bundler.onResolve({ filter: /./ }, ({ path, resolveDir }) => {
        if (path === '@stratakv/server/internal/embedded') return undefined
        if (!path.startsWith('.')) return share(path)
        const file = relative(packages, resolve(resolveDir, path)).replaceAll(sep, '/')
        // The platform replaces this module, and can replace only a shared one.
        if (file === 'kv/src/compile-cache.ts') return share(`./${file}`)
        return perProcessSources.some((prefix) => file.startsWith(prefix)) ? undefined : share(`./${file}`)
      })
    },
  }

  const { outputFiles } = await build({
    stdin: {
      contents: "export { open } from './kv/src/index.ts'; export { Queue } from './kv/src/queue.ts'",
      resolveDir: packages,
    },
    bundle: true,
    write: false,
    platform: 'node',
    format: 'cjs',
    target: 'node26',
    supported: { 'dynamic-import': false },
    conditions: ['stratakv-source'],
    plugins: [shareOthers, rewrite],
    logLevel: 'silent',
  })
  return { code: outputFiles[0]!.text, imports: [...imports].sort() }
}
