// Bundles the program of a worker process into a module that replaces src/worker/worker-program.ts. The package reads no files
// at run time, so an application can bundle it.
import { rm, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = join(import.meta.dirname, '..', '..')

/**
 * @returns {Promise<{ code: string, inputs: string[] }>} the module, and its input files relative to the repository root
 */
export async function bundleWorker() {
  const { build } = await import('esbuild')
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [join(import.meta.dirname, 'src', 'worker', 'worker-main.ts')],
    bundle: true,
    platform: 'node',
    format: 'iife',
    target: 'node26',
    conditions: ['stratakv-source'],
    metafile: true,
    write: false,
    logLevel: 'warning',
  })
  return {
    code: `export const workerProgram = ${JSON.stringify({ script: outputFiles[0].text, execArgv: [] })}\n`,
    inputs: [...Object.keys(metafile.inputs), relative(root, import.meta.filename)],
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const output = join(import.meta.dirname, 'dist', 'chunks', 'worker-program.js')
  // This fails if the module is no longer a chunk of its own.
  await rm(`${output}.map`)
  await writeFile(output, (await bundleWorker()).code)
}
