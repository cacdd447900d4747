// @module-tag slow
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { FileLockedError } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

const loader = new URL('../../../test/run-typescript.mjs', import.meta.url).href
const holder = fileURLToPath(new URL('./child/lock-holder.ts', import.meta.url))

const canUnshare = spawnSync('unshare', ['-rn', 'true']).status === 0

let directory: string
const children: ChildProcess[] = []

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-lock-'))
})

afterEach(async () => {
  for (const child of children.splice(0))
    if (child.exitCode === null && child.signalCode === null) child.kill('SIGKILL')
  await rm(directory, { recursive: true, force: true })
})

function startHolder(path: string, what: 'stay' | 'leave', wrapper: readonly string[] = []): ChildProcess {
  const flags = ['--conditions=stratakv-source', '--import', loader]
  const [command, ...args] = [...wrapper, process.execPath, ...flags, holder, path, what]
  const child = spawn(command!, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  children.push(child)
  return child
}

async function untilLocked(child: ChildProcess): Promise<void> {
  const [said] = await Promise.race([once(child.stdout!, 'data'), once(child, 'close')])
  expect(String(said)).toBe('locked\n')
}

describe('the lock between processes', () => {
  it('is denied with the holder’s process id, and released when the holder is killed', async () => {
    const path = join(directory, 'LOCK')
    const fs = createNodeFileSystem()
    const child = startHolder(path, 'stay')
    await untilLocked(child)

    const failure = await fs.lock(path).catch((error: unknown) => error)
    expect(failure).toBeInstanceOf(FileLockedError)
    expect((failure as FileLockedError).holder).toBe(`process ${child.pid}`)

    const gone = once(child, 'exit')
    child.kill('SIGKILL')
    await gone
    const lock = await fs.lock(path)
    expect(await readFile(path, 'utf8')).toBe(`process ${process.pid}\n`)
    await lock.release()
  })

  it.runIf(canUnshare)('excludes a process in another network namespace', async () => {
    const path = join(directory, 'LOCK')
    await untilLocked(startHolder(path, 'stay', ['unshare', '-rn']))
    await expect(createNodeFileSystem().lock(path)).rejects.toBeInstanceOf(FileLockedError)
  })

  it.runIf(process.platform === 'linux')(
    'excludes a process on Alpine, where the addon’s loader finds no binary',
    async () => {
      const [path, preload] = [join(directory, 'LOCK'), join(directory, 'alpine.cjs')]
      await writeFile(
        preload,
        `const fs = require('node:fs'), { existsSync } = fs
      fs.existsSync = (path) => path === '/etc/alpine-release' || existsSync(path)`,
      )
      await untilLocked(startHolder(path, 'stay', ['env', `NODE_OPTIONS=--require "${preload}"`]))
      await expect(createNodeFileSystem().lock(path)).rejects.toBeInstanceOf(FileLockedError)
    },
  )

  it('does not keep its process alive', async () => {
    const child = startHolder(join(directory, 'LOCK'), 'leave')
    const gone = once(child, 'exit')
    await untilLocked(child)
    expect(await gone).toEqual([0, null])
  })

  it('is the same lock through any path to the file', async () => {
    const fs = createNodeFileSystem()
    await mkdir(join(directory, 'data'))
    const lock = await fs.lock(join(directory, 'data', 'LOCK'))
    await rename(join(directory, 'data'), join(directory, 'moved'))
    await expect(fs.lock(join(directory, 'moved', 'LOCK'))).rejects.toBeInstanceOf(FileLockedError)
    await lock.release()
  })

  it('does not wipe the name of the next holder when released twice', async () => {
    const fs = createNodeFileSystem()
    const path = join(directory, 'LOCK')
    const first = await fs.lock(path)
    await first.release()
    const second = await fs.lock(path)
    await first.release()
    expect(await readFile(path, 'utf8')).toBe(`process ${process.pid}\n`)
    await second.release()
  })
})

it('changes nothing in a directory that has replaced the one that it has locked', async () => {
  const [fs, path] = [createNodeFileSystem(), join(directory, 'data')]
  await mkdir(path)
  const lock = await fs.lock(`${path}/LOCK`)
  await lock.verify!()
  await rename(path, `${path}.old`)
  await mkdir(path)
  const calls = [
    () => lock.verify!(),
    () => fs.open(`${path}/a`, 'create'),
    () => fs.createDirectory(`${path}/a`),
    () => fs.rename(`${path}/a`, `${path}/b`),
    () => fs.remove(`${path}/a`),
    () => fs.removeDirectory(path),
  ]
  for (const call of calls) await expect(call()).rejects.toMatchObject({ errno: 'ESTALE' })
  await fs.createDirectory(`${path}.other`)
  await lock.release()
  await fs.createDirectory(`${path}/a`)
})
