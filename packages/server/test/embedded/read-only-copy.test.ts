import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '@stratakv/core'
import { expect, it, onTestFinished } from 'vitest'
import { lockDirectory } from '../../src/data-directory/data-directory.ts'
import { createReadOnlyCopy } from '../../src/embedded/read-only-copy.ts'
import { openNodeFileSystem } from '../../src/parts/node-file-system.ts'
import { temporaryDirectory } from '../support/embedded.ts'

it('locks no writer out, and keeps the data files that a writer deletes', async () => {
  const directory = temporaryDirectory()
  mkdirSync(join(directory, 'kv'))
  writeFileSync(join(directory, 'LOCK'), '')
  writeFileSync(join(directory, 'kv/000001.sst'), 'data')
  const copy = await createReadOnlyCopy(directory)
  onTestFinished(copy.remove)
  const backend = await openNodeFileSystem('node', { logger: silentLogger() })
  onTestFinished(() => backend.close())
  await (await lockDirectory(backend.fs, directory)).release()
  rmSync(join(directory, 'kv/000001.sst'))
  expect(readFileSync(join(copy.path, 'kv/000001.sst'), 'utf8')).toBe('data')
})
