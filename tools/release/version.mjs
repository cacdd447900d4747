// npm run version-packages: applies the pending changesets, and updates everything else that holds a version.
import { execFileSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { applyChangesets } from './changesets.mjs'
import { root } from './workspace.mjs'

const run = (command, ...args) => execFileSync(command, args, { cwd: root, stdio: 'inherit' })

async function updateProductVersion() {
  const server = join(root, 'packages', 'server')
  const path = join(server, 'src', 'runtime', 'version.ts')
  const { version } = JSON.parse(await readFile(join(server, 'package.json'), 'utf8'))
  await writeFile(path, (await readFile(path, 'utf8')).replace(/(?<=productVersion: string = ')[^']+/, version))
}

await applyChangesets(root)
await updateProductVersion()
run('npm', 'run', '--silent', 'version:native', '--workspace', 'packages/file-io-native')
run('npm', 'install', '--package-lock-only')
