import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { enableCompileCache } from '../src/compile-cache.ts'

/** Returns the directories that Node is asked to use. Its functions are replaced, because a process cannot turn the cache off again. */
function setUp() {
  const root = mkdtempSync(join(tmpdir(), 'stratakv-compile-cache-test-'))
  const directories: string[] = []
  const module = { enableCompileCache: (path: string) => directories.push(path), getCompileCacheDir: () => undefined }
  const { getBuiltinModule } = process
  const spy = vi.spyOn(process, 'getBuiltinModule')
  spy.mockImplementation((id: string) => (id === 'node:module' ? module : getBuiltinModule(id)))
  vi.stubEnv('TMPDIR', root).stubEnv('NODE_DISABLE_COMPILE_CACHE', '').stubEnv('NODE_V8_COVERAGE', '')
  onTestFinished(() => {
    spy.mockRestore()
    vi.unstubAllEnvs()
    rmSync(root, { recursive: true })
  })
  return { root, directories }
}

it.skipIf(process.platform === 'win32')('uses a directory only while no other user can write to it', () => {
  const { root, directories } = setUp()
  enableCompileCache()
  expect(directories).toEqual([join(root, readdirSync(root)[0]!)])
  chmodSync(directories[0]!, 0o777)
  enableCompileCache()
  expect(directories).toHaveLength(1)
})

it.each(['NODE_DISABLE_COMPILE_CACHE', 'NODE_V8_COVERAGE'])('creates nothing if %s is set', (name) => {
  const { root, directories } = setUp()
  vi.stubEnv(name, '1')
  enableCompileCache()
  expect([directories, readdirSync(root)]).toEqual([[], []])
})
