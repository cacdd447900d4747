import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EngineReader, KeyChange, KvEngine } from '@stratakv/core'
import { openSqliteEngine, type SqliteEngineOptions } from '@stratakv/sqlite-engine'
import { onTestFinished } from 'vitest'

export type FileImages = Record<string, Buffer>

export function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'sqlite engine #ü-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  return path
}

/** Closes the engine after the test. */
export async function open(
  path = temporaryDirectory(),
  options: Omit<SqliteEngineOptions, 'path'> = {},
): Promise<KvEngine> {
  const engine = await openSqliteEngine({ path, ...options })
  onTestFinished(() => engine.close())
  return engine
}

/** Of an open engine, this is what a crash of its process would leave. */
export function readFiles(path: string): FileImages {
  const names = readdirSync(path).filter((name) => name !== 'LOCK')
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(path, name))]))
}

export function writeFiles(files: FileImages, path = temporaryDirectory()): string {
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(path, name), bytes)
  return path
}

export function withFlippedBit(files: FileImages, name: string, bit: number): FileImages {
  const bytes = Buffer.from(files[name]!)
  bytes[(bit >>> 3) % bytes.length]! ^= 1 << (bit & 7)
  return { ...files, [name]: bytes }
}

export const keyOf = (index: number) => Buffer.from(`key ${`${index}`.padStart(6, '0')}`)
export const put = (index: number, value: string): KeyChange => ({
  type: 'put',
  cf: 'default',
  key: keyOf(index),
  value: Buffer.from(value),
})
export const puts = (count: number, value: string, first = 0) =>
  Array.from({ length: count }, (_, index) => put(first + index, value))

/** Returns the values by key index, in scan order. */
export async function readAll(reader: EngineReader, direction: 'next' | 'prev' = 'next'): Promise<Map<number, string>> {
  const iterator = reader.iterate('default')
  const values = new Map<number, string>()
  for (
    let found = await (direction === 'next' ? iterator.seekToFirst() : iterator.seekToLast());
    found;
    found = await iterator[direction]()
  )
    values.set(Number(Buffer.from(iterator.key).toString().slice(4)), Buffer.from(iterator.value).toString())
  iterator.close()
  return values
}
