import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { createReferenceChecksum, createReferenceCompressor } from '../src/index.ts'

// V8 has this flag only on x64.
it.runIf(process.arch === 'x64')('gives the same results on a CPU without SSE4.1, and says why it is slower', () => {
  const data = Buffer.alloc(5000, 'stratakv!')
  const program = `
    import { createChecksum, createCompressor, loadKernels } from '@stratakv/wasm'
    import { kernelVariant } from '@stratakv/wasm/internal'
    const data = Buffer.alloc(5000, 'stratakv!')
    const checksums = [createChecksum(), await loadKernels()].map(({ crc32c }) => crc32c(data))
    console.log(JSON.stringify({ ...kernelVariant(), checksums, block: [...createCompressor().compress(data)] }))`
  const loader = new URL('../../test/run-typescript.mjs', import.meta.url).href
  const flags = ['--no-enable-sse4-1', '--conditions=stratakv-source', '--import', loader, '--input-type=module']
  const output = execFileSync(process.execPath, [...flags, '-e', program], { cwd: import.meta.dirname })
  const checksum = createReferenceChecksum().crc32c(data)
  expect(JSON.parse(String(output))).toEqual({
    name: 'scalar',
    fallbackReason: expect.stringContaining('SSE4.1'),
    checksums: [checksum, checksum],
    block: [...createReferenceCompressor().compress(data)],
  })
})
