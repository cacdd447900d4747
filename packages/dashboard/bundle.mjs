// Bundles the browser code into dist/site: the main script, the profile worker, one style sheet and index.html. The
// package ships them prebuilt.
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const root = join(import.meta.dirname, '..', '..')
const pagesDir = join(import.meta.dirname, 'pages')

/**
 * Writes the bundled pages to a directory.
 *
 * @param {string} directory
 * @returns {Promise<string[]>} the input files, relative to the repository root
 */
export async function bundlePages(directory) {
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [
      { in: join(pagesDir, 'main.tsx'), out: 'dashboard' },
      { in: join(pagesDir, 'profiles', 'profile-worker.ts'), out: 'profile-worker' },
      { in: join(pagesDir, 'style.css'), out: 'dashboard' },
    ],
    outdir: directory,
    bundle: true,
    minify: true,
    platform: 'browser',
    format: 'esm',
    target: 'es2023',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    conditions: ['stratakv-source'],
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
  })
  await mkdir(directory, { recursive: true })
  for (const { path, contents } of outputFiles) await writeFile(path, contents)
  const indexHtml = join(pagesDir, 'index.html')
  await copyFile(indexHtml, join(directory, 'index.html'))
  return [...Object.keys(metafile.inputs), relative(root, indexHtml), relative(root, import.meta.filename)]
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await bundlePages(resolve(process.argv[2] ?? join(import.meta.dirname, 'dist', 'site')))
}
