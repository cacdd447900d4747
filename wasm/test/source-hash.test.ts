import { appendFileSync, cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const { checkGenerated } = (await import('../source-hash.mjs' as string)) as { checkGenerated(path?: string): void }

it('has kernels that were compiled from the current sources', () => {
  expect(() => checkGenerated()).not.toThrow()
})

it('detects an edit of the sources', () => {
  const copy = mkdtempSync(join(tmpdir(), 'stratakv-wasm-'))
  onTestFinished(() => rmSync(copy, { recursive: true }))
  for (const name of ['assembly', 'src/gen'])
    cpSync(join(import.meta.dirname, '..', name), join(copy, name), { recursive: true })
  appendFileSync(join(copy, 'assembly/layout.ts'), 'export const added = 1\n')
  expect(() => checkGenerated(copy)).toThrow('npm run generate')
})
