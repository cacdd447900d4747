// Builds dist/jest, the target of the export condition `require`. Node and bundlers never get there, because they match
// `module-sync` or `module` first. Jest does: its own loader cannot load ES modules without a flag.
//
// Only this package and its codec run in Jest's sandbox, so that values belong to the test's realm and the test's `Date`
// counts. Node loads the client and the node outside of it, once per process, as it does a native addon.
import { readFile } from 'node:fs/promises'
import { build } from 'rolldown'

const { exports } = JSON.parse(await readFile('package.json', 'utf8'))
const entries = Object.values(exports).filter((entry) => entry.require !== undefined)
const devalueLicense = await readFile(new URL('../LICENSE', import.meta.resolve('devalue')), 'utf8')

const outsideSandbox = {
  name: 'outside-sandbox',
  resolveId: (id) => (id.endsWith('/commonjs.cjs') ? { id: '../../commonjs.cjs', external: true } : null),
  renderChunk: (code) =>
    code.replaceAll(/require\(("@stratakv\/[^"]+")\)/g, 'require("../../commonjs.cjs").requireOutsideSandbox($1)'),
}

await build({
  input: entries.map((entry) => entry['stratakv-source']),
  platform: 'node',
  external: /^(@stratakv\/|abstract-level$)/,
  plugins: [outsideSandbox],
  tsconfig: 'tsconfig.build.json',
  transform: { target: 'node26' },
  output: {
    dir: 'dist/jest',
    format: 'cjs',
    exports: 'named',
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name]-chunk.cjs',
    dynamicImportInCjs: false,
    comments: { jsdoc: false },
    banner: ({ name }) => (name === 'structured' ? `/*! Includes devalue.\n${devalueLicense}*/` : ''),
  },
})
