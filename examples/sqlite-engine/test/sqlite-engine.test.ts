// @module-tag slow
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FileLockedError, type KeyChange } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { describe, expect, it } from 'vitest'
import { openSqliteEngine } from '../src/sqlite-engine.ts'

const fs = createNodeFileSystem()
const change = (key: string): KeyChange => ({
  type: 'put',
  cf: 'default',
  key: Buffer.from(key),
  value: Buffer.from(key),
})

async function inDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'sqlite-engine-'))
  try {
    await body(directory)
  } finally {
    await rm(directory, { recursive: true })
  }
}

describe('SQLite engine', () => {
  it('rejects invalid arguments', async () => {
    await expect(openSqliteEngine('data' as never, undefined as never)).rejects.toThrow(
      '({ fs: fileSystem }, directory)',
    )
    await expect(openSqliteEngine({ fs }, '')).rejects.toMatchObject({ argument: 'directory' })
  })

  it('opens although a killed process has left the library’s lock behind', () =>
    inDirectory(async (directory) => {
      await mkdir(join(directory, 'engine.sqlite.lock'))
      const engine = await openSqliteEngine({ fs }, directory)
      await engine.write([change('a')], { sync: true })
      await engine.close()
    }))

  it('is one process’s at a time', () =>
    inDirectory(async (directory) => {
      const engine = await openSqliteEngine({ fs }, directory)
      await expect(openSqliteEngine({ fs }, directory)).rejects.toBeInstanceOf(FileLockedError)
      await engine.write([change('a')], { sync: true })
      await engine.close()
    }))

  it('checkpoints its write-ahead log after reads', () =>
    inDirectory(async (directory) => {
      const engine = await openSqliteEngine({ fs }, directory)
      await engine.write([change('a')], { sync: false })
      await engine.get('default', Buffer.from('a'))
      await engine.approximateSizeBytes('default', Buffer.from('a'), Buffer.from('b'))
      // SQLite checkpoints once the log has 4 MB.
      const value = new Uint8Array(5_000_000)
      await engine.write([{ type: 'put', cf: 'default', key: Buffer.from('b'), value }], { sync: false })
      expect((await fs.stat(join(directory, 'engine.sqlite')))?.sizeBytes).toBeGreaterThan(value.length)
      await engine.close()
    }))

  it('keeps no unreachable old versions', () =>
    inDirectory(async (directory) => {
      const engine = await openSqliteEngine({ fs }, directory)
      const snapshot = engine.snapshot()
      for (let round = 0; round < 100; round++) await engine.write([change('a'), change('b')], { sync: false })
      snapshot.release()
      await engine.write([change('a')], { sync: true })
      await engine.close()
      const { default: sqlite } = await import('node-sqlite3-wasm')
      const database = new sqlite.Database(join(directory, 'engine.sqlite'))
      database.exec('pragma locking_mode = exclusive')
      expect(database.get('select count(*) as rows from entry')).toEqual({ rows: 2 })
      database.close()
    }))
})
