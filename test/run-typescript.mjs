// node --conditions=stratakv-source --import THIS PROGRAM.ts: runs this repository's sources without a build. For tests, and the
// child processes and worker threads that they start. Node can strip the types itself, but would do so again in every process.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { threadId } from 'node:worker_threads'
import { transformSync, version } from 'esbuild'

registerHooks({ load })

/** The source map, which is part of the code, gives the errors of failed tests the lines of the source. */
const options = { loader: 'ts', target: 'node26', sourcemap: 'inline', sourcesContent: false }
/** Hundreds of processes load the same files in one test run. */
const cacheDirectory = join(import.meta.dirname, '../node_modules/.cache/run-typescript')

function load(url, context, nextLoad) {
  const file = url.split('?')[0]
  if (!file.endsWith('.ts')) return nextLoad(url, context)
  return { format: 'module', source: stripTypes(fileURLToPath(file)), shortCircuit: true }
}

function stripTypes(sourcefile) {
  const source = readFileSync(sourcefile, 'utf8')
  const hash = createHash('sha1')
    .update(JSON.stringify([version, options, sourcefile]))
    .update(source)
  const cached = join(cacheDirectory, hash.digest('hex'))
  if (existsSync(cached)) return readFileSync(cached, 'utf8')
  const { code } = transformSync(source, { ...options, sourcefile })
  const temporary = `${cached}.${process.pid}.${threadId}`
  mkdirSync(cacheDirectory, { recursive: true })
  writeFileSync(temporary, code)
  renameSync(temporary, cached)
  return code
}
