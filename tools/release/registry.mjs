// A Verdaccio on loopback, and an environment in which npm can reach nothing else.
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { delimiter, join } from 'node:path'
import { pinned } from '../runtimes.mjs'
import { start } from './processes.mjs'

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}

function npmSetting(name) {
  const value = execFileSync('npm', ['config', 'get', name], { encoding: 'utf8' }).trim()
  return value === 'null' ? undefined : value
}

function verdaccioConfig(directory) {
  const ours = { access: '$all', publish: '$authenticated' }
  return {
    storage: join(directory, 'storage'),
    auth: { htpasswd: { file: join(directory, 'htpasswd') } },
    uplinks: { upstream: { url: npmSetting('registry'), maxage: '1h', timeout: '120s', max_fails: 100 } },
    https_proxy: npmSetting('https-proxy'),
    // Our names have no `proxy`, so they are never looked up upstream, where they may belong to someone else.
    packages: {
      stratakv: ours,
      '@stratakv/*': ours,
      '@stratakv-*/*': ours,
      '**': { access: '$all', proxy: 'upstream' },
    },
    max_body_size: '100mb',
    web: { enable: false },
    log: { type: 'stdout', format: 'pretty', level: 'info' },
  }
}

/** The environment without the user's npm and git settings and tokens, and without the repository's commands that `npm run` adds. */
function cleanEnvironment() {
  const isInherited = ([name]) =>
    !/^(npm_|git_|actions_|turbo_|init_cwd$|node_(auth_token|path|options)$)|_proxy$/i.test(name)
  const directories = process.env.PATH.split(delimiter).filter((path) => !path.includes('node_modules'))
  return { ...Object.fromEntries(Object.entries(process.env).filter(isInherited)), PATH: directories.join(delimiter) }
}

/**
 * Starts a registry that keeps its files in `directory`. It gets third-party packages from the registry that npm is configured with.
 * @returns {Promise<{ url: string, env: object }>} its URL, and the environment for every command that uses it
 */
export async function startRegistry(directory) {
  await mkdir(directory)
  const [config, userconfig, globalconfig] = ['config.json', 'user.npmrc', 'global.npmrc'].map((name) =>
    join(directory, name),
  )
  await writeFile(config, JSON.stringify(verdaccioConfig(directory)))
  const address = `127.0.0.1:${await freePort()}`
  const url = `http://${address}/`
  await start(await pinned('verdaccio'), ['--config', config, '--listen', address], { cwd: directory }, /http address/)

  const response = await fetch(`${url}-/user/org.couchdb.user:rehearsal`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'rehearsal', password: randomUUID() }),
  })
  if (!response.ok) throw new Error(`cannot create a user in Verdaccio: ${await response.text()}`)
  await writeFile(userconfig, `//${address}/:_authToken=${(await response.json()).token}\n`)
  await writeFile(globalconfig, '')
  const settings = {
    registry: url,
    userconfig,
    globalconfig,
    cache: join(directory, 'npm-cache'),
    // A manifest or an .npmrc could still name another registry. npm would then connect through this proxy, which does not exist.
    proxy: 'http://127.0.0.1:1',
    https_proxy: 'http://127.0.0.1:1',
    noproxy: '127.0.0.1',
    audit: 'false',
    fund: 'false',
    update_notifier: 'false',
  }
  const variables = Object.entries(settings).map(([name, value]) => [`npm_config_${name}`, value])
  return { url, env: { ...cleanEnvironment(), ...Object.fromEntries(variables) } }
}
