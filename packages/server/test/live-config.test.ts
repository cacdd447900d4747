import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { applyTomlChanges } from '../src/config/config-file.ts'
import { LiveConfig } from '../src/config/live-config.ts'
import { configSchema } from '../src/index.ts'

const schema = configSchema()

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
    const config = new LiveConfig(schema, schema.complete())
    const change = config.change({
      'pessimistic-txn.pipelined': false,
      'pessimistic-txn.wake-up-delay-duration': 'soon',
      'server.addr': '127.0.0.1:1',
      'no.such-key': 1,
    })
    await expect(change).rejects.toHaveProperty('code', 'SERVER_CONFIG_CHANGE')
    await expect(change).rejects.toThrow(
      /wake-up-delay-duration: expected a duration[\s\S]*server.addr cannot be changed[\s\S]*unknown configuration key no.such-key/,
    )
    expect(config.current).toEqual(schema.complete())
  })

  it('accepts the strings that TiKV’s tools send for numbers and booleans', async () => {
    const config = new LiveConfig(schema, schema.complete())
    await config.change({ 'pessimistic-txn.in-memory': 'false', 'storage.reserve-space': '1GB' })
    expect(config.current).toMatchObject({ 'pessimistic-txn.in-memory': false, 'storage.reserve-space': 2 ** 30 })
  })

  it('works for every online key', async () => {
    const config = new LiveConfig(schema, schema.complete())
    const onlineKeys = [...schema.keys].filter(([, { isOnline }]) => isOnline).map(([key]) => key)
    expect(onlineKeys).toContain('pessimistic-txn.pipelined')
    for (const key of onlineKeys) {
      const { format, default: value } = schema.keys.get(key)!
      await config.change({ [key]: (format as (value: unknown) => unknown)(value) })
      // Boolean keys accept this text. The others reject it, and name the key.
      const change = config.change({ [key]: 'true' })
      if (typeof value === 'boolean') await change
      else await expect(change).rejects.toThrow(key)
    }
  })

  it('reports when it was applied but not saved', async () => {
    const config = new LiveConfig(schema, schema.complete(), join(directory, 'missing.toml'))
    const change = config.change({ 'pessimistic-txn.pipelined': false })
    await expect(change).rejects.toHaveProperty('code', 'SERVER_CONFIG_NOT_SAVED')
    expect(config.current['pessimistic-txn.pipelined']).toBe(false)
  })

  it('preserves the rest of the file', async () => {
    const path = join(directory, 'node.toml')
    await writeFile(path, source)
    const config = new LiveConfig(schema, schema.complete(), path)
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

  it('adds a missing table to the file', async () => {
    const changes = new Map([['pessimistic-txn.pipelined', false]] as const)
    expect(await applyTomlChanges('node.toml', '', changes)).toBe('[pessimistic-txn]\npipelined = false')
  })
})
