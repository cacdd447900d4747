// node tools/platforms/start.mjs: checks on any system that `npm start` serves in this clone, and prints the engine.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const cwd = join(import.meta.dirname, '..', '..')
const directory = await mkdtemp(join(tmpdir(), 'stratakv-start-'))
const addresses = ['addr', 'pd-addr', 'status-addr'].map((name) => `--${name} 127.0.0.1:0`).join(' ')
const npm = spawn(`npm start -- --data-dir "${directory}" ${addresses}`, {
  cwd,
  shell: true,
  stdio: ['ignore', 'pipe', 'inherit'],
})
const closed = once(npm, 'close')
let banner = ''
await new Promise((resolve, reject) => {
  npm.stdout.on('data', (chunk) => {
    banner += chunk
    if (banner.includes('Press Ctrl-C')) resolve()
  })
  closed.then(() => reject(new Error(`npm start exited:\n${banner}`)), reject)
})
try {
  const [, pd] = /placement driver +(\S+)/.exec(banner)
  const cli = (...args) => execFileSync(process.execPath, ['scripts/stratakv.mjs', ...args, '--pd', pd], { cwd })
  cli('put', 'city', 'Ulm')
  assert.match(String(cli('get', 'city')), /Ulm/)
  console.log(`engine: ${JSON.parse(await readFile(join(directory, 'STRATAKV'), 'utf8')).engine}`)
} finally {
  // Shells and npm are between this process and the server, whose id is in its lock file.
  process.kill(Number(/\d+/.exec(await readFile(join(directory, 'LOCK'), 'utf8'))[0]))
  await closed
  await rm(directory, { recursive: true, maxRetries: 5 })
}
