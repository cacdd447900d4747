import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { productVersion } from '@stratakv/server'
import { expect, it } from 'vitest'

it('productVersion matches package.json', () => {
  const manifest = JSON.parse(readFileSync(join(import.meta.dirname, '..', 'package.json'), 'utf8'))
  expect(productVersion).toBe(manifest.version)
})
