// @module-tag long
// @module-tag low-risk
import { spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

let command: string
let directory: string
let plugin: string

async function write(name: string, text: string): Promise<string> {
  await writeFile(join(directory, name), text)
  return join(directory, name)
}
const run = (...args: string[]) =>
  spawnSync(process.execPath, [command, ...args], { encoding: 'utf8', cwd: directory, timeout: 20_000 })
const getJson = async (url: string | URL) => (await fetch(url)).json()

describe('--plugin', () => {
  beforeAll(async () => {
    command = await bundleCli()
    directory = await mkdtemp(join(tmpdir(), 'stratakv-plugin-'))
    await build({
      entryPoints: [join(import.meta.dirname, 'support', 'sample-plugin.ts')],
      outfile: join(directory, 'sample.mjs'),
      bundle: true,
      platform: 'node',
      format: 'esm',
      conditions: ['stratakv-source'],
      banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url)" },
    })
    plugin = await write('plugin.mjs', "export { plugin as default } from './sample.mjs'")
  })
  afterAll(() => rm(directory, { recursive: true }))

  it("adds a part, a scheduler and a module to a server, which recognizes the plugin's region errors", async () => {
    const config = await write('de.toml', '[greeter]\nlanguage = "de"')
    const flags = [...anyPorts, '--status-addr', '127.0.0.1:0', '--memory', '--plugin', plugin, '--config', config]
    await using node = await NodeProcess.start({ command, flags })
    // The client retries after ServerIsBusy, once from the interceptor and once from the part.
    expect(run('put', '--raw', 'key', 'value', '--pd', node.pd)).toMatchObject({ status: 0, stderr: '' })
    expect(await getJson(new URL('/greeting', node.metricsUrl))).toEqual({ language: 'de', puts: 3, rejectedWrites: 1 })
    expect(await getJson(new URL('/config', node.metricsUrl))).toMatchObject({ greeter: { language: 'de' } })
    expect(await getJson(`http://${node.pd}/pd/api/v1/schedulers`)).toContain('idle-scheduler')
    const { code, stderr } = await node.stop('SIGTERM')
    expect(code).toBe(0)
    expect(stderr).not.toMatch(/WARN|ERROR/)
  })

  it('adds a scheduler and a module to a standalone PD, but rejects parts', async () => {
    const text = "import { plugin } from './sample.mjs'\nexport default { ...plugin, parts: {} }"
    const flags = ['--memory', '--addr', '127.0.0.1:0', '--plugin']
    await using pd = await NodeProcess.start({
      command,
      subcommand: 'pd',
      flags: [...flags, await write('pd.mjs', text)],
    })
    expect(await getJson(`http://${pd.pd}/greeting`)).toMatchObject({ language: 'en' })
    // PD starts its schedulers when the first store bootstraps the cluster.
    const storeFlags = ['--memory', '--addr', '127.0.0.1:0', '--status-addr', '', '--pd-endpoints', pd.pd]
    await using _store = await NodeProcess.start({ command, flags: storeFlags })
    expect(await getJson(`http://${pd.pd}/pd/api/v1/schedulers`)).toContain('idle-scheduler')
    expect(run('pd', ...flags, plugin)).toMatchObject({ status: 1, stderr: expect.stringContaining('but no parts') })
  })

  it("adds the module's keys to `stratakv config`", () => {
    expect(run('config', '--plugin', 'plugin.mjs').stdout).toMatch(/\[greeter\]\n# Greets loudly.\n# loud = false\n/)
    expect(run('config').stdout).not.toContain('greeter')
  })

  it("reports all invalid values of the module's keys together, without a stack", async () => {
    const config = await write('invalid.toml', '[greeter]\nlanguage = "fr"\nloud = 3')
    const { status, stderr } = run('server', '--memory', '--plugin', plugin, '--config', config)
    expect(status).toBe(1)
    expect(stderr).toContain('greeter.language')
    expect(stderr).toContain('greeter.loud')
    expect(stderr).not.toMatch(/^ +at /m)
  })

  it("passes on the plugin's own StrataError", async () => {
    const config = await write('none.toml', '[greeter]\nlanguage = "none"')
    const { status, stderr } = run('server', ...anyPorts, '--memory', '--plugin', plugin, '--config', config)
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error: cannot greet without a language\n$/m)
  })

  it.each([
    ['its import', "throw new Error('no license')", /plugin stack.mjs: no license/],
    ['a bug in a module', "export default { modules: [{ name: 'bad', setup: () => null.x }] }", /module bad: failed/],
  ])('shows the stack of an error from %s', async (_, text, message) => {
    await write('stack.mjs', text)
    const { status, stderr } = run('server', ...anyPorts, '--memory', '--plugin', 'stack.mjs')
    expect([status, stderr]).toEqual([1, expect.stringMatching(message)])
    expect(stderr).toMatch(/^ +at .*stack.mjs:1/m)
  })

  describe.each(['server', 'pd'] as const)('`%s` exits', (subcommand) => {
    const flags = ['--memory', ...(subcommand === 'pd' ? ['--addr', '127.0.0.1:0'] : anyPorts), '--plugin']

    it('although a plugin has left a timer', async () => {
      const leak = await write('leak.mjs', 'setInterval(() => {}, 1000)\nexport default {}')
      await using node = await NodeProcess.start({ command, subcommand, flags: [...flags, leak] })
      expect(await node.stop('SIGTERM')).toMatchObject({ code: 0, stderr: expect.stringContaining('shutting down') })
    })

    it('and names a module whose hook can never finish', async () => {
      await write('hang.mjs', "export default { modules: [{ name: 'hung', setup: () => new Promise(() => {}) }] }")
      await write('short.toml', '[server]\ngraceful-shutdown-timeout = "0s"')
      const { status, stderr } = run(subcommand, ...flags, 'hang.mjs', '--config', 'short.toml')
      expect([status, stderr]).toEqual([1, expect.stringContaining('module hung: its setup hook did not finish')])
    })
  })

  it('rejects two plugins with the same part', () => {
    const { status, stderr } = run('config', '--plugin', plugin, '--plugin', plugin)
    expect([status, stderr]).toEqual([1, expect.stringContaining('also provides the part flowControl')])
  })

  it.each([
    ['a missing file', undefined, /plugin bad.mjs: Cannot find module/],
    ['no default export', 'export const parts = {}', /plugin bad.mjs: its default export must be an object/],
    ['a misspelled property', 'export default { module: [] }', /plugin bad.mjs: .*\.module is not a known property/],
    ['a syntax error', 'export default {\n  modules: [ ;', /bad.mjs:2\n/],
    ['an import that never ends', 'await new Promise(() => {})', /plugin bad.mjs: its import never finished/],
    ['a part that never opens', 'export default { parts: { clock: () => new Promise(() => {}) } }', /never settle/],
    ['a leaked timer', 'setInterval(() => {}, 1000)', /its default export must be an object/],
    ['a module that is not one', 'export default { modules: [null] }', /modules\[\d+\] must be an object/],
    ['an unknown part', 'export default { parts: { motor() {} } }', /parts.motor is not a known property/],
    [
      'a throwing module',
      "export default { modules: [{ name: 'bad', setup() { throw new Error('no license') } }] }",
      /module bad: failed to start: no license/,
    ],
  ])('fails with a short error for %s', async (_, text, message) => {
    await rm(join(directory, 'bad.mjs'), { force: true })
    if (text !== undefined) await write('bad.mjs', text)
    const { status, stderr } = run('server', ...anyPorts, '--memory', '--plugin', 'bad.mjs')
    expect([status, stderr]).toEqual([1, expect.stringMatching(message)])
    expect(stderr).not.toMatch(/^ +at /m)
  })
})
