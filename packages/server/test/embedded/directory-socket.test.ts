import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@stratakv/core'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { connectToOwner, listenInDirectory } from '../../src/embedded/directory-socket.ts'

let directory: string
beforeEach(() => {
  directory = realpathSync(mkdtempSync(join(tmpdir(), 'stratakv-socket-')))
  return () => rmSync(directory, { recursive: true })
})

it('lets Node resolve a module through a symbolic link right after closing', async () => {
  const real = join(directory, 'real')
  mkdirSync(real)
  writeFileSync(join(real, 'index.js'), '')
  symlinkSync(real, join(directory, 'link'), 'junction')
  const listener = await listenInDirectory(directory)
  // Node goes wrong at a directory that it has already resolved.
  const { resolve } = createRequire(import.meta.url)
  const expected = resolve(join(real, 'index.js'))
  listener.close()
  expect(resolve(join(directory, 'link', 'index.js'))).toBe(expected)
})

it('has no write in flight when HTTP/2 takes over a connection, even if writes are asynchronous', async () => {
  onTestFinished((await listenInDirectory(directory)).close)
  const write = Socket.prototype._write
  using _delayed = vi.spyOn(Socket.prototype, '_write').mockImplementation(function (this: Socket, ...args) {
    setImmediate(() => write.apply(this, args))
  })
  const socket = await connectToOwner(directory, 'calls', systemClock())
  onTestFinished(() => void socket.destroy())
  expect(socket.writableLength).toBe(0)
})
