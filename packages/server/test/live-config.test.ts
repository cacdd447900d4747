import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { applyTomlChanges, createConfigFileSaver } from '../src/config/config-file.ts'
import { ConfigChangeError, ConfigNotSavedError, LiveConfig, onlineKeys } from '../src/config/live-config.ts'
import { defaultConfig } from '../src/index.ts'
import { serveTestNode } from './support/test-node.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-config-'))
})
afterEach(() => rm(directory, { recursive: true }))

const source = `# Our node
[storage]
data-dir = "/data" # a fast disk

[pessimistic-txn]
pipelined = true # as everywhere
`

describe('an online config change', () => {
  it('is atomic', async () => {
    const config = new LiveConfig(defaultConfig())
    const change = config.change({
      'pessimistic-txn.pipelined': false,
      'pessimistic-txn.wake-up-delay-duration': 'soon',
      'server.addr': '127.0.0.1:1',
      'no.such-key': 1,
    })
    await expect(change).rejects.toThrow(ConfigChangeError)
    await expect(change).rejects.toThrow(
      /wake-up-delay-duration: expected a duration[\s\S]*server.addr cannot be changed[\s\S]*no.such-key/,
    )
    expect(config.current).toEqual(defaultConfig())
  })

  it('accepts the strings that TiKV’s tools send for numbers and booleans', async () => {
    const config = new LiveConfig(defaultConfig())
    await config.change({ 'pessimistic-txn.in-memory': 'false', 'storage.reserve-space': '1GB' })
    expect(config.current).toMatchObject({ 'pessimistic-txn.in-memory': false, 'storage.reserve-space': 2 ** 30 })
  })

  it('works for every online key', async () => {
    const config = new LiveConfig(defaultConfig())
    for (const key of onlineKeys)
      await config.change({ [key]: 'true' }).catch((error) => expect(error.message).toContain(key))
  })

  it('reports when it was applied but not saved', async () => {
    const config = new LiveConfig(defaultConfig(), createConfigFileSaver(join(directory, 'missing.toml')))
    const change = config.change({ 'pessimistic-txn.pipelined': false })
    await expect(change).rejects.toThrow(ConfigNotSavedError)
    expect(config.current['pessimistic-txn.pipelined']).toBe(false)
  })

  it('preserves the rest of the file', async () => {
    const path = join(directory, 'node.toml')
    await writeFile(path, source)
    const config = new LiveConfig(defaultConfig(), createConfigFileSaver(path))
    await Promise.all([
      config.change({ 'pessimistic-txn.pipelined': false }),
      config.change({ 'pessimistic-txn.wait-for-lock-timeout': '2s', 'storage.reserve-space': '1GiB' }),
    ])
    expect(await readFile(path, 'utf8')).toBe(
      source
        .replace(
          'pipelined = true # as everywhere\n',
          'pipelined = false # as everywhere\nwait-for-lock-timeout = "2s"\n',
        )
        .replace('# a fast disk\n', '# a fast disk\nreserve-space = "1GiB"\n'),
    )
    expect(await readdir(directory)).toEqual(['node.toml'])
  })

  it('adds a missing table to the file', () => {
    const changes = new Map([['pessimistic-txn.pipelined', false]] as const)
    expect(applyTomlChanges('node.toml', '', changes)).toBe('[pessimistic-txn]\npipelined = false')
  })
})

it('POST /config changes a node and its file', async () => {
  const configFile = join(directory, 'node.toml')
  await writeFile(configFile, source)
  await using served = await serveTestNode({}, { configFile })
  const url = `http://${served.endpoints.status}/config`
  const post = async (body: string) => {
    const response = await fetch(url, { method: 'POST', body })
    return [response.status, await response.text()]
  }
  expect(await post('{"pessimistic-txn.pipelined": false}')).toEqual([200, ''])
  expect(await (await fetch(url)).json()).toMatchObject({ 'pessimistic-txn': { pipelined: false } })
  expect(await readFile(configFile, 'utf8')).toBe(source.replace('pipelined = true', 'pipelined = false'))
  expect(await post('{"server.addr": "127.0.0.1:1"}')).toEqual([500, expect.stringContaining('server.addr')])
  for (const body of ['', '[]', 'null', '{"storage": {"reserve-space": "1GB"}}'])
    expect((await post(body))[0]).toBe(500)
})
