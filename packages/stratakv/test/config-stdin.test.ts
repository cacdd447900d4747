// @module-tag slow
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { text } from 'node:stream/consumers'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'

let cli: string
beforeAll(async () => {
  cli = await bundleCli()
})

const checkStdin = ['server', '--config-check', '--config', '-']

it('--config - waits for the writer of a non-blocking pipe', async () => {
  // Any use of `process.stdin` makes the pipe non-blocking. The message says that the command has started to wait.
  const preload = `process.stdin.on('newListener', (name) => name === 'readable' && process.send('waiting'))`
  const args = ['--import', `data:text/javascript,${preload}`, cli, ...checkStdin]
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'pipe', 'ipc'] })
  const exited = once(child, 'exit')
  child.once('message', () => child.stdin!.end('raftdb.max-open-files = 1\n'))

  const [stdout, stderr, [exitCode]] = await Promise.all([text(child.stdout!), text(child.stderr!), exited])

  expect(exitCode, stderr).toBe(0)
  expect(stdout, 'the key of the late input').toContain('no effect in StrataKV: raftdb.max-open-files')
})

it.skipIf(process.platform === 'win32')('--config - rejects a directory', () => {
  const directory = openSync(tmpdir(), 'r')
  onTestFinished(() => closeSync(directory))

  const { status, stderr } = spawnSync(process.execPath, [cli, ...checkStdin], { stdio: [directory], encoding: 'utf8' })

  expect(status).toBe(1)
  expect(stderr).toContain('standard input is a directory')
})
