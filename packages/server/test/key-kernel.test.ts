import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { StorageNode } from '@stratakv/server'
import { expect, it, onTestFinished, vi } from 'vitest'

it('encodes and decodes the keys of a prewrite, a batch get and a scan in WebAssembly', async () => {
  const called = new Set<string>()
  const { WebAssembly } = globalThis as unknown as {
    WebAssembly: { Instance: new (...args: unknown[]) => { exports: object } }
  }
  const { Instance } = WebAssembly
  vi.spyOn(WebAssembly, 'Instance').mockImplementation(
    class {
      readonly exports: object
      constructor(...args: unknown[]) {
        const spyOn = ([name, value]: [string, unknown]) => [
          name,
          typeof value === 'function' ? (...given: unknown[]) => called.add(name) && value(...given) : value,
        ]
        this.exports = Object.fromEntries(Object.entries(new Instance(...args).exports).map(spyOn))
      }
    },
  )
  const dataDir = await mkdtemp(join(tmpdir(), 'stratakv-kernel-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  await using node = await StorageNode.open({ dataDir })
  const keys = Array.from({ length: 100 }, (_, index) => `key ${1000 + index}`)
  const callsOf = async (work: () => Promise<unknown>) => {
    called.clear()
    await work()
    return [...called]
  }
  const scan = async () => {
    const found = []
    for await (const { key } of (await node.snapshot()).scan()) found.push(Buffer.from(key).toString())
    expect(found).toEqual(keys)
  }
  expect(await callsOf(() => node.txn((txn) => keys.map((key) => txn.put(key, 'value'))))).toContain('encodeKeys')
  expect(await callsOf(async () => (await node.snapshot()).batchGet(keys))).toContain('encodeKeys')
  await node.store.engine.syncWal()
  expect(await callsOf(scan)).toContain('scanWrites')
  expect(
    await callsOf(async () => {
      for await (const _ of (await node.snapshot()).reverseScan());
    }),
  ).toContain('decodeKeys')
})
