// @module-tag rocksdb
import { mkdir, mkdtemp, rm, rmdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClosedError, type KeyChange } from '@stratakv/core'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { expect, it, onTestFinished } from 'vitest'
import { findDatabaseDirectory, openInUniqueDirectory } from '../src/unique-directory.ts'

it('closes with reads in flight: each resolves or rejects with ClosedError', async () => {
  const path = await mkdtemp(join(tmpdir(), 'rocksdb-closing-'))
  try {
    const engine = await openRocksdbEngine({ path })
    const key = (index: number): Uint8Array => new TextEncoder().encode(`key ${index}`)
    await engine.write(
      Array.from(
        { length: 500 },
        (_, index): KeyChange => ({ type: 'put', cf: 'default', key: key(index), value: key(index) }),
      ),
      { sync: false },
    )
    const snapshot = engine.snapshot()
    const outcomes: Promise<string>[] = []
    for (let index = 0; index < 100; index++) {
      const reader = index % 2 === 0 ? engine : snapshot
      const iterator = reader.iterate('default')
      const calls = [
        () => iterator.seek(key(index)),
        () => reader.get('default', key(index)),
        () => reader.getMany('default', [key(index)]),
      ]
      for (const call of calls) {
        outcomes.push(
          (async () => call())().then(
            (result) => (result === undefined || result === false ? 'wrong' : 'resolved'),
            (error: unknown) => (error instanceof ClosedError ? 'closed' : String(error)),
          ),
        )
      }
      void engine.write([{ type: 'put', cf: 'default', key: key(1000 + index), value: key(index) }], { sync: false })
    }
    await engine.close()
    const seen = new Set(await Promise.all(outcomes))
    seen.delete('resolved')
    seen.delete('closed')
    expect([...seen]).toEqual([])
    const again = await openRocksdbEngine({ path })
    expect(await again.get('default', key(1099))).toBeDefined()
    await again.close()
  } finally {
    await rm(path, { recursive: true })
  }
})

it.each([true, false])(
  'opens again after an error from which RocksDB cannot resume, renamed at close: %s',
  async (mayRename) => {
    const path = await mkdtemp(join(tmpdir(), 'rocksdb-closing-'))
    onTestFinished(() => rm(path, { recursive: true }))
    const key = Uint8Array.of(1)
    const engine = await openInUniqueDirectory({ path })
    await engine.write([{ type: 'put', cf: 'default', key, value: key }], { sync: true })

    // The flush at close cannot create the next WAL, as if there were no file descriptors.
    const obstacles = Array.from({ length: 30 }, (_, index) => `${index + 10}.log`.padStart(10, '0'))
    for (const name of obstacles) await mkdir(join(await findDatabaseDirectory(path), name))
    if (!mayRename) await mkdir(join(path, 'db/obstacle'), { recursive: true })
    await engine.close()
    if (!mayRename) await rm(join(path, 'db'), { recursive: true })
    for (const name of obstacles) await rmdir(join(await findDatabaseDirectory(path), name))

    const again = await openInUniqueDirectory({ path })
    const value = await again.get('default', key)
    const inUse = await findDatabaseDirectory(path)
    await mkdir(join(path, 'db-0'))
    const besideLeftover = await findDatabaseDirectory(path)
    await again.close()
    expect(besideLeftover).toBe(inUse)
    expect(value).toEqual(key)
  },
)
