import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MiB } from '@stratakv/core'
import { openLevelEngine } from '@stratakv/level-engine'
import { expect, it } from 'vitest'

async function sizeOf(directory: string): Promise<number> {
  const sizes = (await readdir(directory)).map(async (name) => (await stat(join(directory, name))).size)
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0)
}

it('compactRange reclaims the space of deleted keys', async () => {
  const path = await mkdtemp(join(tmpdir(), 'level-compact-'))
  try {
    const engine = await openLevelEngine({ path, memtableBytes: MiB(1) })
    for (let index = 0; index < 10; index++) {
      const value = randomBytes(MiB(1))
      await engine.write([{ type: 'put', cf: 'default', key: Uint8Array.of(index), value }], { sync: false })
    }
    await engine.deleteRange('default', Uint8Array.of(0), Uint8Array.of(9), { sync: false })
    await engine.compactRange!('default', Uint8Array.of(0), Uint8Array.of(9))
    // LevelDB removes files that are no longer needed a little later.
    await expect.poll(() => sizeOf(path)).toBeLessThan(MiB(4))
    await engine.close()
  } finally {
    await rm(path, { recursive: true })
  }
})
