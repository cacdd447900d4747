// Bundles the browser code (the main script, the profile worker, one style sheet and index.html) into a module that
// replaces src/built-pages.ts. The package ships it prebuilt, and reads no files at run time.
import { readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const root = join(import.meta.dirname, '..', '..')
const pagesDir = join(import.meta.dirname, 'pages')
const nodeGlobals = join(pagesDir, 'node-globals.ts')

/**
 * @returns {Promise<{ code: string, inputs: string[] }>} the module, and its input files relative to the repository root
 */
export async function bundlePages() {
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [
      { in: join(pagesDir, 'main.tsx'), out: 'dashboard' },
      { in: join(pagesDir, 'profiles', 'profile-worker.ts'), out: 'profile-worker' },
      { in: join(pagesDir, 'style.css'), out: 'dashboard' },
    ],
    outdir: 'site',
    bundle: true,
    minify: true,
    platform: 'browser',
    format: 'esm',
    target: 'es2023',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    conditions: ['stratakv-source'],
    inject: [nodeGlobals],
    alias: { assert: nodeGlobals },
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
  })
  const indexHtml = join(pagesDir, 'index.html')
  const pages = Object.fromEntries(outputFiles.map(({ path, text }) => [basename(path), text]))
  pages['index.html'] = await readFile(indexHtml, 'utf8')
  return {
    code: `export const builtPages = ${JSON.stringify(pages)}\n`,
    inputs: [...Object.keys(metafile.inputs), relative(root, indexHtml), relative(root, import.meta.filename)],
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const output = join(import.meta.dirname, 'dist', 'built-pages.js')
  await writeFile(output, (await bundlePages()).code)
  await rm(`${output}.map`, { force: true })
}
