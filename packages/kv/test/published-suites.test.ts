// @module-tag low-risk
// @module-tag long
import { execFileSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { open } from '@stratakv/kv'
import { KeyvStore } from '@stratakv/kv/keyv'
import { KvLevel } from '@stratakv/kv/level'
import { Keyv } from 'keyv'
import * as vitest from 'vitest'
import { collect } from './open-database.ts'

const directory = join(import.meta.dirname, 'suites')
const require = createRequire(join(directory, 'package.json'))
const installed = join(directory, 'node_modules', '.package-lock.json')
if (!existsSync(installed) || statSync(installed).mtimeMs < statSync(join(directory, 'package-lock.json')).mtimeMs) {
  execFileSync('npm', ['ci', '--ignore-scripts', '--omit=optional', '--silent'], { cwd: directory })
}

const db = await open(':memory:')
vitest.afterAll(() => db.close())

vitest.it("KvLevel passes abstract-level's suite", async () => {
  const test = require('tape').createHarness()
  const results = test.createStream({ objectMode: true })
  let databaseCount = 0
  const factory = (options?: object) => new KvLevel(db.subspace(['level', databaseCount++]), options)
  // The suite must come from the copy of abstract-level that KvLevel extends.
  createRequire(import.meta.url)('abstract-level/test')({ test, factory })
  const assertions: { ok: boolean }[] = []
  results.on('data', (result: { type: string; ok: boolean }) => result.type === 'assert' && assertions.push(result))
  await new Promise((resolve) => results.on('end', resolve))
  vitest.expect(assertions.filter(({ ok }) => !ok)).toEqual([])
  vitest.expect(assertions.length).toBeGreaterThan(4000)
})

vitest.describe("KeyvStore passes Keyv's suite", async () => {
  const suite = await import(pathToFileURL(join(directory, 'node_modules/@keyv/test-suite/dist/index.js')).href)
  for (const tests of [suite.default, suite.keyvIteratorTests]) {
    tests(vitest, require('keyv').Keyv, () => new KeyvStore(db.subspace(['keyv'])))
  }
})

// No suite is published for Keyv 6.
vitest.it('KeyvStore works with Keyv 6', async () => {
  const inNamespace = (namespace: string) => new Keyv({ store: new KeyvStore(db.subspace([6])), namespace })
  const [one, two] = [inNamespace('one'), inNamespace('two')]
  await one.set('a', { n: 1 }, 3_600_000)
  await two.setMany([
    { key: 'a', value: 2 },
    { key: 'b', value: 3 },
  ])
  vitest.expect(await one.getMany(['a', 'b'])).toEqual([{ n: 1 }, undefined])
  const [entry] = await db.getEntries([[6, 'one', 'a']])
  vitest.expect(entry!.expiresAtMs).toBeLessThan(Date.now() + 2 * 3_600_000)
  await one.clear()
  vitest.expect([await one.has('a'), await two.delete('b'), await two.delete('b')]).toEqual([false, true, false])
  vitest.expect(await collect(two.iterator())).toEqual([['a', 2]])
})
