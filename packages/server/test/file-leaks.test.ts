// @module-tag long
import { mkdirSync, writeFileSync } from 'node:fs'
import { MiB } from '@stratakv/core'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import { StorageNode } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { expectNoLeakAtAnyFault } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { canListOpenFiles, expectNoLeakAtAnyNodeFsFault } from '../../../test/node-fs-faults.ts'
import { saveConfigFile } from '../src/config/config-file.ts'
import { listenInDirectory } from '../src/embedded/directory-socket.ts'
import { createReadOnlyCopy } from '../src/embedded/read-only-copy.ts'
import { temporaryDirectory } from './support/embedded.ts'
import { overriding, simulatedParts } from './support/simulated-node.ts'

it('a node leaks no file or lock at any fault of its start, a write and its shutdown', async () => {
  const config = { 'storage.record-cache.capacity': MiB(1), 'storage.reserve-space': 0 }
  const callCount = await expectNoLeakAtAnyFault(async (faults) => {
    const [clock, random, engine] = [simulatedClock(), seededRandom(1), createMemoryEngine()]
    const parts = {
      ...simulatedParts(clock, random),
      fileSystem: () => faults.wrap(createMemoryDisk({ random }, { durable: true })),
      engine: () => overriding(engine, { supports: { ...engine.supports, durable: true } }),
    }
    const node = await StorageNode.open({ dataDir: '/data', config, parts, modules: [], defaultApiVersion: 1 })
    await clock.settle(node.raw.put('key', 'value'), 60_000).finally(() => clock.settle(node.close(), 600_000))
  })
  expect(callCount, 'file calls that were made to fail').toBeGreaterThan(100)
})

// A sweep fails at a leak, and returns the number of calls that it has made fail.
describe.runIf(canListOpenFiles)('on the local disk', () => {
  it('a read-only copy leaks no file, lock or temporary directory at any fault', async () => {
    const template = temporaryDirectory()
    mkdirSync(`${template}/kv`)
    for (const name of ['LOCK', 'kv/1.sst', 'kv/2.sst', 'kv/CURRENT']) writeFileSync(`${template}/${name}`, '')
    const scenario = async (directory: string) => (await createReadOnlyCopy(directory)).remove()
    const callCount = await expectNoLeakAtAnyNodeFsFault(scenario, template)
    expect(callCount, 'file calls that were made to fail').toBeGreaterThan(10)
  })

  it('saving the configuration leaks no file at any fault', async () => {
    const template = temporaryDirectory()
    writeFileSync(`${template}/node.toml`, '')
    const scenario = (directory: string) => saveConfigFile(`${directory}/node.toml`, new Map([['log.level', 'warn']]))
    const callCount = await expectNoLeakAtAnyNodeFsFault(scenario, template)
    expect(callCount, 'file calls that were made to fail').toBeGreaterThan(5)
  })

  it('a directory with a long path leaks no socket at any fault', async () => {
    const name = 'long'.repeat(30)
    const template = temporaryDirectory()
    mkdirSync(`${template}/${name}`)
    const scenario = async (directory: string) => (await listenInDirectory(`${directory}/${name}`)).close()
    const callCount = await expectNoLeakAtAnyNodeFsFault(scenario, template)
    expect(callCount, 'file calls that were made to fail').toBeGreaterThan(4)
  })
})
