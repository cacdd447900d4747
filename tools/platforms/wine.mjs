// Node for Windows under Wine, in a Wine prefix of its own.
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { run } from '../release/processes.mjs'
import { pinned } from '../runtimes.mjs'
import { userEnvironment } from './projects.mjs'

/** Node for Windows cannot use a Unix pipe as its output, so that goes through a file. */
const throughFile = 'log=$(mktemp "$WINEPREFIX-XXXXXX"); wine "$@" >>"$log" 2>&1; status=$?; cat "$log"; exit $status'

const windowsPath = (path) => `Z:${path.replaceAll('/', '\\')}`

/** Creates the prefix, and returns a function that runs Node in it. */
export async function startWine(prefix) {
  const node = await installNode(`${prefix}-node`)
  const env = {
    ...userEnvironment(process.execPath),
    LC_ALL: 'C.UTF-8',
    WINEPREFIX: prefix,
    WINEPATH: windowsPath(dirname(node)),
    WINEDEBUG: '-all',
    // Wine would offer to download Mono and Gecko, and add menu entries.
    WINEDLLOVERRIDES: 'mscoree,mshtml,winemenubuilder.exe=',
  }
  const wine = (args, options) => run('sh', ['-c', throughFile, 'sh', ...args], { ...options, env })
  await wine(['winecfg', '-v', 'win10'])
  await provideProcessPrng(prefix)
  return (args, options) => wine([node, ...args], options)
}

/**
 * Puts `node` and `npm` into a new directory, and returns the path of `node`. The copy looks for `VirtualAlloc2` under a wrong name, so
 * that V8 does without it, as on an older Windows. Wine 8.0 has that function, but not the placeholders that V8 uses it for.
 */
async function installNode(directory) {
  const original = await pinned('node-windows')
  const bytes = await readFile(original)
  bytes.write('_', bytes.indexOf('VirtualAlloc2\0'))
  const npm = windowsPath(join(dirname(original), 'lib/node_modules/npm/bin/npm-cli.js'))
  await mkdir(directory)
  await writeFile(join(directory, 'npm.cmd'), `@node "${npm}" %*\r\n`)
  await writeFile(join(directory, 'node.exe'), bytes)
  return join(directory, 'node.exe')
}

/** Node and Go programs such as esbuild need a function for random bytes that Wine 8.0 lacks. This forwards it to `RtlGenRandom`. */
async function provideProcessPrng(prefix) {
  const library = join(prefix, 'drive_c/windows/system32/bcryptprimitives.dll')
  if (existsSync(library)) return
  await writeFile(join(prefix, 'exports.def'), 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n')
  await run('ld', ['-m', 'i386pep', '--shared', '--entry', '0', 'exports.def', '-o', library], { cwd: prefix })
}

/** Ends the processes of this prefix, if there are any. */
export function stopWine(prefix) {
  spawnSync('wineserver', ['-k'], { env: { ...process.env, WINEPREFIX: prefix } })
}
