// @module-tag long
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { temporaryDirectory } from './support/composition.ts'

it('encodes and decodes the keys of a prewrite, a batch get and a scan in WebAssembly', async () => {
  await using directory = await temporaryDirectory()
  const loader = new URL('../../../test/run-typescript.mjs', import.meta.url).href
  const args = ['--conditions=stratakv-source', '--import', loader, join(import.meta.dirname, 'child/key-kernel.ts')]
  const { stdout } = await promisify(execFile)(process.execPath, [...args, directory.path])
  expect(JSON.parse(stdout)).toEqual({
    prewrite: expect.arrayContaining(['encodeKeys']),
    batchGet: expect.arrayContaining(['encodeKeys']),
    scan: expect.arrayContaining(['decodeKeys']),
    reverseScan: expect.arrayContaining(['decodeKeys']),
  })
})
