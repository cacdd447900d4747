// @module-tag long
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { open } from '@stratakv/kv'
import { expect, it, onTestFinished } from 'vitest'
import { ownerOf, temporaryDirectory } from './support/opener.ts'

/** Node remembers a failed import, so one that found no file descriptor would keep the process from ever recovering. */
const rejectImports =
  "(url, context, next) => { if (url.startsWith('file:')) throw new Error(url); return next(url, context) }"
const script = `
  const db = await (await import('@stratakv/kv')).open(process.argv[1])
  process.getBuiltinModule('node:module').registerHooks({ load: ${rejectImports} })
  process.on('message', async () => process.send(await db.increment(['n']).catch(String)))
  process.send('open')`

it.each(['auto', 'sqlite'])(
  'imports nothing after open to take over and to serve others, with the engine %s',
  async (engine) => {
    const directory = temporaryDirectory()
    await using first = await open(directory, { config: { 'storage.engine': engine } })
    const loader = join(import.meta.dirname, '../../../test/run-typescript.mjs')
    const args = ['--conditions=stratakv-source', '--import', loader, '--input-type=module', '-e', script, directory]
    const child = spawn(process.execPath, args, {
      cwd: import.meta.dirname,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    })
    onTestFinished(async () => void (child.kill('SIGKILL') && (await once(child, 'exit'))))
    await once(child, 'message')

    await first.close()
    child.send('increment')
    expect((await once(child, 'message'))[0]).toBe(1)
    await using other = await open(directory)
    expect(await other.increment(['n'])).toBe(2)
    expect(ownerOf(directory)).toBe(child.pid)
  },
)
