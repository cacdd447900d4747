import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { physicalMs, systemClock } from '@stratakv/core'
import { configSchema, defineModule, gc, type LiveConfig, StorageNode } from '@stratakv/server'
import { expect, it } from 'vitest'
import type { DataSettings, SavedSettings } from '../../src/data-directory/marker.ts'
import { serverSettings } from '../../src/data-directory/saved-settings.ts'
import { key, openEmbedded, separateOpeners, temporaryDirectory } from '../support/embedded.ts'
import { overriding } from '../support/simulated-node.ts'

const hourMs = 3600_000
const values = { 'gc.life-time': 24 * hourMs }

it('keeps the history that the application has chosen, whoever opens the directory', async () => {
  const directory = temporaryDirectory()
  const saved = () => JSON.parse(readFileSync(join(directory, 'STRATAKV'), 'utf8')).settings
  const application = await openEmbedded(directory, { config: { ...values, 'storage.block-cache.capacity': '9MiB' } })
  await application.put(1)
  const { timestamp } = await application.database.client.snapshot()
  await application.put(2)
  await application.close()

  const error = { code: 'SERVER_CONFIG_VALUE', key: 'gc.life-time' }
  await expect(StorageNode.open({ dataDir: directory })).rejects.toMatchObject(error)
  await expect(openEmbedded(directory, { readOnly: true, config: { 'gc.life-time': '1m' } })).rejects.toMatchObject(
    error,
  )
  await (await openEmbedded(directory, { isTool: true })).close()
  expect(saved()).toEqual({ savedBy: 'application', values })

  const script = await openEmbedded(directory, {
    clock: overriding(systemClock(), { unixMs: () => Date.now() + hourMs }),
  })
  const { store } = script.database.local!
  // The script's clock is an hour ahead, so its GC round moves the safe point to 23 hours before the snapshot.
  const hasRunGc = async () => {
    const safePoint = await store.gcSafePoint()
    return physicalMs(safePoint) > physicalMs(timestamp) - 23.5 * hourMs
  }
  await expect.poll(hasRunGc, { interval: 10, timeout: 45_000 }).toBe(true)
  expect((await (await script.database.client.snapshot({ at: timestamp })).get(key))?.[0]).toBe(1)
  await openEmbedded(directory, { config: values })
  expect(saved()).toEqual({ savedBy: 'application', values })
})

it('saves the settings of an application that opens beside a tool, whose client continues', async () => {
  separateOpeners()
  const directory = temporaryDirectory()
  const { client } = (await openEmbedded(directory, { isTool: true })).database
  const application = await openEmbedded(directory, { config: { 'gc.life-time': hourMs } })
  const { settings } = JSON.parse(readFileSync(join(directory, 'STRATAKV'), 'utf8'))
  expect(settings.values).toEqual({ 'gc.life-time': hourMs })
  await client.txn((txn) => txn.put(key, Uint8Array.of(7)))
  expect(await application.get()).toBe(7)
})

it("saves a server's online change, for an application that opens the directory later", async () => {
  const dataDir = temporaryDirectory()
  const node = await StorageNode.open({ dataDir })
  await node.changeConfig({ 'gc.life-time': '24h' })
  await node.close()
  expect(JSON.parse(readFileSync(join(dataDir, 'STRATAKV'), 'utf8')).settings.values).toEqual(values)
})

it('does not save a change with persist: false, even along with a later one', async () => {
  const dataDir = temporaryDirectory()
  let config!: LiveConfig
  const modules = [
    defineModule({
      name: 'config',
      setup(node) {
        config = node.config
      },
    }),
  ]
  const node = await StorageNode.open({ dataDir, modules: [gc(), ...modules] })
  await config.change({ 'gc.enable': false }, { persist: false })
  await config.change({ 'gc.life-time': '24h' })
  await node.close()
  expect(JSON.parse(readFileSync(join(dataDir, 'STRATAKV'), 'utf8')).settings.values).toEqual(values)
})

it("lets a server change its own settings, and an application's only explicitly", () => {
  const schema = configSchema()
  const shorter = { 'gc.life-time': 60_000 }
  /** What a server saves at its start; `undefined` if it saves no settings. */
  const savedAtStart = ({ config, saved }: { config: DataSettings; saved?: SavedSettings }) =>
    serverSettings(schema, schema.complete({ ...config }), saved)

  expect(savedAtStart({ config: values }), 'a new directory').toEqual({ savedBy: 'server', values })
  expect(
    savedAtStart({ config: {}, saved: { savedBy: 'server', values } }),
    "the defaults replace a server's earlier settings",
  ).toBeUndefined()
  expect(
    savedAtStart({ config: shorter, saved: { savedBy: 'application', values } }),
    "an explicit value replaces an application's",
  ).toEqual({ savedBy: 'server', values: shorter })
  expect(
    savedAtStart({ config: {}, saved: { savedBy: 'application', values: shorter } }),
    'the defaults keep more history than the application asked for',
  ).toBeUndefined()
  expect(
    () => savedAtStart({ config: {}, saved: { savedBy: 'application', values: { 'gc.enable': false } } }),
    'the defaults would delete history that the application keeps',
  ).toThrow('gc.enable')
})
