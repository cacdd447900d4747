// node tools/run.mjs NAME ARGS...: runs a tool for generating, documenting or publishing. NAME is a script of this directory, such as
// packages/lint.mjs, or a command of a package that is installed here, such as buf. These packages have a lock file of their own and are
// installed when a tool is first used, because most people never need them. Without NAME this only installs them.
import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'

const directory = import.meta.dirname
const isWindows = process.platform === 'win32'

/** Ends this process with the exit code of the command, unless that is 0. */
function run(command, args, cwd) {
  // On Windows the commands of packages are batch files, which need a shell, and Node does not quote for it.
  const shell = isWindows && command !== process.execPath
  const quote = (word) => (shell && /[\s&()^]/.test(word) ? `"${word}"` : word)
  const { status, error } = spawnSync(quote(command), args.map(quote), { cwd, stdio: 'inherit', shell })
  if (error) throw error
  if (status !== 0) process.exit(status ?? 1)
}

/** npm writes this file when an installation is complete. */
const installed = join(directory, 'node_modules', '.package-lock.json')
const isInstalled =
  existsSync(installed) && statSync(installed).mtimeMs >= statSync(join(directory, 'package-lock.json')).mtimeMs
if (!isInstalled) {
  console.error('installing the tools of this repository (once)')
  run('npm', ['ci', '--silent'], directory)
}

const [name, ...args] = process.argv.slice(2)
if (name?.endsWith('.mjs')) run(process.execPath, [join(directory, name), ...args])
else if (name !== undefined) run(join(directory, 'node_modules', '.bin', name), args)
