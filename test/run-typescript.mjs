// node --conditions=stratakv-source --import THIS PROGRAM.ts: runs this repository's sources without a build. Node 20 does not read
// TypeScript, so the types are stripped when a file is loaded. For tests, and the child processes and worker threads that they start.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import module from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isMainThread, threadId } from 'node:worker_threads'
import { transform, transformSync, version } from 'esbuild'

/** Node 26 deprecates the asynchronous hooks, which are the only ones in Node 20. */
const isSynchronous = Number.parseInt(process.versions.node, 10) >= 26
if (isSynchronous) module.registerHooks({ load })
else if (isMainThread) module.register(import.meta.url)

/** The source map, which is part of the code, gives the errors of failed tests the lines of the source. */
const options = { loader: 'ts', target: 'node20.19', sourcemap: 'inline', sourcesContent: false }
/** Hundreds of processes load the same files in one test run. */
const cacheDirectory = join(import.meta.dirname, '../node_modules/.cache/run-typescript')

export function load(url, context, nextLoad) {
  const file = url.split('?')[0]
  if (!file.endsWith('.ts')) return nextLoad(url, context)
  const toModule = (source) => ({ format: 'module', source, shortCircuit: true })
  const source = stripTypes(fileURLToPath(file))
  return source instanceof Promise ? source.then(toModule) : toModule(source)
}

function stripTypes(sourcefile) {
  const source = readFileSync(sourcefile, 'utf8')
  const hash = createHash('sha1')
    .update(JSON.stringify([version, options, sourcefile]))
    .update(source)
  const cached = join(cacheDirectory, hash.digest('hex'))
  if (existsSync(cached)) return readFileSync(cached, 'utf8')
  const save = ({ code }) => {
    const temporary = `${cached}.${process.pid}.${threadId}`
    mkdirSync(cacheDirectory, { recursive: true })
    writeFileSync(temporary, code)
    renameSync(temporary, cached)
    return code
  }
  const fileOptions = { ...options, sourcefile }
  return isSynchronous ? save(transformSync(source, fileOptions)) : transform(source, fileOptions).then(save)
}
