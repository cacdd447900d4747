// Prints the WebAssembly functions that each kind of request calls. The kernels are loaded once, so this needs a new process.
import { StorageNode } from '@stratakv/server'

const called = new Set<string>()
const { WebAssembly } = globalThis as unknown as {
  WebAssembly: { Instance: new (...args: unknown[]) => { readonly exports: object } }
}
const { Instance } = WebAssembly
WebAssembly.Instance = class {
  readonly exports: object
  constructor(...args: unknown[]) {
    const spyOn = ([name, value]: [string, unknown]) => [
      name,
      typeof value === 'function' ? (...given: unknown[]) => called.add(name) && value(...given) : value,
    ]
    this.exports = Object.fromEntries(Object.entries(new Instance(...args).exports).map(spyOn))
  }
}

async function callsOf(work: () => Promise<unknown>): Promise<string[]> {
  called.clear()
  await work()
  return [...called]
}

const node = await StorageNode.open({ dataDir: process.argv[2]! })
const keys = Array.from({ length: 100 }, (_, index) => `key ${1000 + index}`)
const scan = async (order: 'scan' | 'reverseScan') => {
  await node.store.engine.syncWal()
  for await (const _ of (await node.snapshot())[order]());
}
const calls = {
  prewrite: await callsOf(() => node.txn((txn) => keys.map((key) => txn.put(key, 'value')))),
  batchGet: await callsOf(async () => (await node.snapshot()).batchGet(keys)),
  scan: await callsOf(() => scan('scan')),
  reverseScan: await callsOf(() => scan('reverseScan')),
}
await node.close()
process.stdout.write(JSON.stringify(calls))
