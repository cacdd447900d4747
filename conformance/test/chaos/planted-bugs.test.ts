import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { applyChange, plantedBugs } from '../../src/chaos/planted-bugs.ts'

it.each(plantedBugs)('$name still applies to the source', async ({ changes }) => {
  for (const change of changes) {
    const path = new URL(`../../../packages/${change.file}`, import.meta.url)
    const source = await readFile(path, 'utf8')
    expect(applyChange(source, change)).not.toBe(source)
  }
})
