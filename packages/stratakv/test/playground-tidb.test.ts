// @module-tag low-risk
// @module-tag slow
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { PlaygroundTidb, tidbStartTimeoutMs } from '../src/playground-tidb.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

let command: string
let directory: string
beforeAll(async () => {
  command = await bundleCli()
})
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-playground-tidb-'))
})
afterEach(() => rm(directory, { recursive: true }))

/** Writes a program that has the flags of `tidb-server` and then runs `body`. `note` writes a file for the test. */
async function fakeTidb(body: string, minStoreVersion = 'v3.0.0-60965b0'): Promise<string> {
  const path = join(directory, 'tidb-server.cjs')
  const source = `#!${process.execPath}
    const fs = require('node:fs')
    if (process.argv[2] === '-V') return console.log('Release Version: v6.1.0\\nTiKV Min Version: ${minStoreVersion}')
    const flags = Object.fromEntries(process.argv.slice(2).map((flag) => flag.slice(1).split('=')))
    const note = (name, value) => fs.writeFileSync(__dirname + '/' + name, JSON.stringify(value))
    note('started', { pid: process.pid, flags, cwd: process.cwd(), config: fs.readFileSync(flags.config, 'utf8') })
    ${body}`
  await writeFile(path, source, { mode: 0o755 })
  return path
}

const serving = `
  require('node:net').createServer((socket) => socket.on('error', () => {}).end('hello')).listen(flags.P, flags.host)
  process.on('SIGTERM', async () => {
    note('stopped', { pdStatus: (await fetch('http://' + flags.path + '/pd/api/v1/stores')).status })
    process.exit()
  })`
const noted = async (name: string) => JSON.parse(await readFile(join(directory, name), 'utf8'))
const options = (program: string, ...flags: string[]) => ({
  command,
  subcommand: 'playground',
  flags: ['--base-port', '0', '--tidb', program, ...flags],
})

describe('playground --tidb', { tags: 'long' }, () => {
  it.each([
    ['SIGINT', []],
    ['SIGTERM', ['--memory', '--stores', '2']],
    ['SIGHUP', ['--memory']],
  ] as const)('prints the mysql command, and stops TiDB before the cluster on %s', async (signal, extra) => {
    await using node = await NodeProcess.start(options(await fakeTidb(serving), ...extra))
    const { flags, cwd, config } = await noted('started')
    expect(node.banner).toContain(`mysql --host 127.0.0.1 --port ${flags.P} --user root`)
    expect(flags).toMatchObject({ path: node.pd, host: '127.0.0.1', 'status-host': '127.0.0.1' })
    expect(config).toContain('enable-telemetry = false')
    expect(await node.stop(signal)).toMatchObject({ code: 0 })
    expect(await noted('stopped')).toEqual({ pdStatus: 200 })
    expect(existsSync(cwd)).toBe(false)
  })

  it.each([
    ['v3.0.0-60965b0', '6.1.0'],
    ['6.2.0-alpha', '6.5.0'],
  ])('lets the stores report a version that TiDB accepts, if it needs %s', async (needed, version) => {
    await using node = await NodeProcess.start(options(await fakeTidb(serving, needed), '--memory'))
    const response = await fetch(`http://${node.pd}/pd/api/v1/stores`)
    expect(await response.json()).toMatchObject({ stores: [{ store: { version } }] })
    // Disposing would kill the playground, which then cannot stop TiDB.
    expect(await node.stop('SIGTERM')).toMatchObject({ code: 0 })
  })

  it('rejects the setting for a newer TiDB', async () => {
    const config = join(directory, 'config.toml')
    await writeFile(config, '[server]\nadvertise-version = "6.5.0"\n')
    const { stderr } = await NodeProcess.run(options(await fakeTidb('process.exit(3)'), '--memory', '--config', config))
    expect(stderr).toContain('is for a newer TiDB than v6.1.0')
  })

  it('names the missing flag for the directory of a cluster', async () => {
    await mkdir(join(directory, 'store-1'))
    const { stderr } = await NodeProcess.run(options(await fakeTidb(serving), '--dir', directory))
    expect(stderr).toContain('holds a cluster: pass the --stores or --processes')
  })

  it('fails with the log of a TiDB that exits while starting', async () => {
    const program = await fakeTidb('console.error("no luck"); process.exit(3)')
    const { code, stdout, stderr } = await NodeProcess.run(options(program, '--memory'))
    expect([code, stdout]).toEqual([1, ''])
    expect(stderr).toMatch(/error: TiDB exited \(exit code or signal: 3\) before it was ready.*\n {2}no luck\n$/)
  })

  it('shuts down if TiDB exits later', async () => {
    await using node = await NodeProcess.start(options(await fakeTidb(serving), '--memory'))
    process.kill((await noted('started')).pid, 'SIGKILL')
    expect(await node.exited).toMatchObject({ code: 1, stderr: expect.stringContaining('signal: SIGKILL') })
  })
})

describe('the TiDB of a playground', () => {
  const clock = simulatedClock()
  const prepare = (program: string, sqlPort = 0) =>
    PlaygroundTidb.prepare({ clock, output: { write() {} } }, { program, directory, sqlPort, statusPort: 0 })

  it('rejects a wrong path and a busy port before anything starts', async () => {
    await expect(prepare(join(directory, 'missing'))).rejects.toThrow('missing: no such file')
    await expect(prepare(directory)).rejects.toThrow('not an executable file')
    await expect(prepare('true')).rejects.toThrow('prints no TiDB version')
    const server = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    await expect(prepare(await fakeTidb(serving), port)).rejects.toThrow(`${port}: the port is in use`)
  })

  it('does not rely on a port that was free before the cluster started', async () => {
    const server = createServer((socket) => socket.end('not TiDB')).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    await once(server.close(), 'close')
    const tidb = await prepare(await fakeTidb(serving), port)
    onTestFinished(() => tidb.stop())

    await once(server.listen(port, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())

    await expect(tidb.start('127.0.0.1:1', new Promise(() => {}))).rejects.toThrow(`${port}: the port is in use`)
  })

  it.each(['gives up on', 'can be stopped during'])('%s a start that never ends', async (action) => {
    const tidb = await prepare(await fakeTidb('setInterval(() => {}, 1000)'))
    const stop = new AbortController()
    const outcome = tidb.start('127.0.0.1:1', once(stop.signal, 'abort')).catch((error: Error) => error.message)
    const { pid } = await vi.waitFor(() => noted('started'), 20_000)
    if (action === 'gives up on') await clock.advance(tidbStartTimeoutMs)
    else stop.abort()
    expect(await outcome).toEqual(action === 'gives up on' && expect.stringContaining('has not accepted a connection'))
    await tidb.stop()
    expect(() => process.kill(pid, 0)).toThrow('ESRCH')
  })
})
