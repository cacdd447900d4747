import { MiB } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { encodeBytes } from '@stratakv/wasm'
import { expect, it, vi } from 'vitest'
import { temporaryDirectory } from './support/embedded.ts'

type Constructor = new (...args: unknown[]) => object
const { WebAssembly } = globalThis as unknown as { WebAssembly: Record<'Memory' | 'Instance', Constructor> }

/** Imitates `ulimit -v`: only `maxCount` more memories can be created. Returns a spy on the attempts. */
function limitMemories(maxCount: number) {
  let count = 0
  const allocate = vi.fn(() => {
    if (++count > maxCount) throw new RangeError('could not allocate memory')
  })
  class Memory extends WebAssembly.Memory {
    constructor(descriptor: object) {
      allocate()
      super(descriptor)
    }
  }
  class Instance extends WebAssembly.Instance {
    constructor(module: object, imports?: object) {
      // Only our modules without imports define a memory.
      if (imports === undefined) allocate()
      super(module, imports)
    }
  }
  const original = { Memory: WebAssembly.Memory, Instance: WebAssembly.Instance }
  Object.assign(WebAssembly, { Memory, Instance })
  return { allocate, [Symbol.dispose]: () => void Object.assign(WebAssembly, original) }
}

it.each(['auto', 'sqlite'] as const)(
  'names the remedy whichever memory is missing, with the engine %s',
  async (engine) => {
    const options = { dataDir: temporaryDirectory(), config: { 'storage.engine': engine } }
    for (let count = 0; ; count++) {
      using _limit = limitMemories(count)
      const outcome = await StorageNode.open(options).catch((error: Error) => error)
      if (outcome instanceof StorageNode) return await outcome.close()
      expect(outcome, `with ${count} memories`).toHaveProperty('code', 'WASM_ADDRESS_SPACE')
      expect(outcome.message).toContain('--disable-wasm-trap-handler')
    }
  },
)

it('keeps writing if the buffer of a large write cannot be replaced', async () => {
  await using node = await StorageNode.open({ dataDir: temporaryDirectory() })
  using limit = limitMemories(0)
  await node.raw.put('large', new Uint8Array(MiB(5)))
  for (const key of ['a', 'b', 'c']) await node.raw.put(key, 'value')
  expect(await node.raw.get('c')).toEqual(new TextEncoder().encode('value'))
  expect(limit.allocate, 'attempts to replace the buffer').toHaveBeenCalledOnce()
})

it('encodes keys without the kernel if that cannot be loaded', async () => {
  // Other tests share the module, and may have loaded its kernel.
  const url = new URL('../../../wasm/src/key-batches.ts?copy', import.meta.url)
  const { encodeBatch, decodePackedKeys }: typeof import('@stratakv/wasm/internal') = await import(url.href)
  using limit = limitMemories(0)
  const keys = Array.from({ length: 100 }, (_, index) => Uint8Array.of(index))
  const encoded = keys.map((key) => encodeBytes(key))

  expect(encodeBatch(keys)).toEqual(encoded)
  const groupBytes = 9
  const isDecodedByKernel = decodePackedKeys(encoded[0]!, Int32Array.of(groupBytes), 1, new Uint8Array(groupBytes))
  expect(isDecodedByKernel).toBe(false)
  expect(limit.allocate, 'attempts to load the kernel').toHaveBeenCalledOnce()
})
