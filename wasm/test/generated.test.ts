import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { crc32FoldBytes } from '../src/gen/crc32-fold.ts'
import { kernelBytes } from '../src/gen/kernels.ts'
import { keyBatchBytes } from '../src/gen/key-batches.ts'
import { lz4Bytes } from '../src/gen/lz4.ts'
import { scalarKernelBytes } from '../src/gen/scalar-kernels.ts'

interface KernelTools {
  readonly modules: readonly { readonly name: string }[]
  generate(module: { readonly name: string }): Promise<string>
}

it('generated kernels match their sources', { tags: 'tools' }, async () => {
  const { modules, generate } = (await import('../../tools/wasm-kernels.mjs' as string)) as KernelTools
  expect(modules).toHaveLength(5)
  for (const module of modules) {
    const present = await readFile(new URL(`../src/gen/${module.name}.ts`, import.meta.url), 'utf8')
    expect(present).toBe(await generate(module))
  }
})

it.each([kernelBytes(), scalarKernelBytes(), crc32FoldBytes(), lz4Bytes(), keyBatchBytes()])(
  'generated kernels are small enough to compile on a browser main thread',
  (binary) => {
    // What Chrome allowed `new WebAssembly.Module` there for most of its life.
    expect(binary.length).toBeLessThanOrEqual(4096)
  },
)
