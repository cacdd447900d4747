import { writeFile } from 'node:fs/promises'
import { configSchema, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { expect, it } from 'vitest'
import { temporaryDirectory } from './support/composition.ts'

const memory = 'storage.engine = "memory"\n'

async function configOf(source: string | undefined, options: StorageNodeOptions = {}) {
  await using directory = await temporaryDirectory()
  const configFile = `${directory.path}/node.toml`
  if (source !== undefined) await writeFile(configFile, source)
  await using node = await StorageNode.open({ ...options, configFile })
  return node.config
}

it('reads configFile, with the keys of modules, and lets config override it', async () => {
  const source = `${memory}storage.api-version = 1\ncdc.min-ts-interval = "3s"\nstorage.max-key-size = "1KiB"`
  const config = { 'storage.max-key-size': 99 }
  expect(await configOf(source, { config })).toMatchObject({
    ...config,
    'storage.api-version': 1,
    'cdc.min-ts-interval': 3000,
  })
})

it('reads a file with every key', async () => {
  const schema = configSchema()
  expect(await configOf(schema.toToml(schema.complete({ 'storage.engine': 'memory' })))).toEqual(await configOf(memory))
})

it.each([
  [undefined, {}, 'ENOENT'],
  ['[storage', {}, 'not valid TOML'],
  [`${memory}storage.api-verison = 1`, {}, 'did you mean storage.api-version'],
  [`${memory}pd.endpoints = ["https://127.0.0.1:1"]`, {}, 'no https:// URL'],
  [memory, { dataDir: 'unused' }, 'options.dataDir'],
])('rejects the file %j with %j', async (source, options, message) => {
  await expect(configOf(source, options)).rejects.toThrow(message)
})
