// Builds the library in the current directory: declarations with tsc, and JavaScript with Rolldown, in one file per entry
// point plus the chunks that entry points share. Node spends about half a millisecond on each module, whatever its size,
// and a node has almost a thousand source files.
//
// Other packages stay imports, and each source file is in exactly one output file, so classes keep their identity.
import { execFile } from 'node:child_process'
import { readFile, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, isAbsolute, join } from 'node:path'
import { promisify } from 'node:util'
import { build } from 'rolldown'
import { checkGenerated, generatedPackages } from './generated-sources.mjs'

const { name, exports } = JSON.parse(await readFile('package.json', 'utf8'))
if (name in generatedPackages) checkGenerated(name)

const input = Object.fromEntries(
  Object.values(exports)
    .filter((entry) => entry['stratakv-source'] !== undefined)
    .map((entry) => [/^\.\/dist\/(.+)\.js$/.exec(entry.default)[1], entry['stratakv-source']]),
)
const tsc = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin', 'tsc')

await rm('dist', { recursive: true, force: true })
await Promise.all([
  promisify(execFile)(process.execPath, [tsc, '-p', 'tsconfig.build.json', '--emitDeclarationOnly']).catch((error) => {
    console.error(error.stdout + error.stderr)
    process.exitCode = 1
  }),
  build({
    input,
    platform: 'node',
    // Rolldown inlines its helpers, such as the one for `using`. A CommonJS file stays one, so that an application's
    // bundler can follow its `require` calls.
    external: (specifier) =>
      specifier.endsWith('.cjs') || !(/^(\.|@oxc-project\/runtime)/.test(specifier) || isAbsolute(specifier)),
    tsconfig: 'tsconfig.build.json',
    // Node has `using`, but the webpack of Next.js cannot parse it.
    transform: { target: 'es2025' },
    output: {
      dir: 'dist',
      format: 'esm',
      chunkFileNames: 'chunks/[name].js',
      // The declarations have the documentation, and the package has its sources.
      comments: { jsdoc: false },
      sourcemap: true,
      sourcemapExcludeSources: true,
      minifyInternalExports: false,
    },
  }),
])
