import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FileIoError, FileNotFoundError, InvalidArgumentError } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { countingFileSystem } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

let directory: string

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-file-io-'))
})

afterEach(() => rm(directory, { recursive: true, force: true }))

describe('errors', () => {
  it('keep the system error as their cause', async () => {
    const error = await createNodeFileSystem()
      .open(join(directory, 'missing'), 'read')
      .catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(FileNotFoundError)
    expect((error as FileNotFoundError).cause).toMatchObject({ code: 'ENOENT', syscall: 'open' })
  })

  it('name the operation and the errno when there is no better class', async () => {
    const fs = createNodeFileSystem()
    await fs.createDirectory(join(directory, 'sub'))
    const error = await fs.remove(join(directory, 'sub')).catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(FileIoError)
    expect(error).toMatchObject({ operation: 'remove', path: join(directory, 'sub') })
    expect(['EISDIR', 'EPERM']).toContain((error as FileIoError).errno)
  })

  it('name the argument if the caller passes an invalid one', async () => {
    const file = await createNodeFileSystem().open(join(directory, 'a'), 'create')
    const calls = [
      () => file.readAt(new Uint8Array(1), -1),
      () => file.writeAt([], 0.5),
      () => file.truncate(Number.NaN),
      () => file.allocate(2 ** 53, 1),
    ]
    for (const call of calls) await expect(call()).rejects.toBeInstanceOf(InvalidArgumentError)
    await file.close()
  })
})

it.runIf(process.platform === 'linux')('a directory that cannot be created fails immediately', async () => {
  const made = createNodeFileSystem().createDirectory('/proc/stratakv/data')
  await expect(made).rejects.toBeInstanceOf(FileNotFoundError)
})

describe('list', () => {
  it('reports a symlink as its target, and any other non-directory as a file', async () => {
    const fs = createNodeFileSystem()
    await fs.createDirectory(join(directory, 'real'))
    await symlink(join(directory, 'real'), join(directory, 'to-directory'))
    await symlink(join(directory, 'nowhere'), join(directory, 'to-nothing'))
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(join(directory, 'socket'), resolve))
    expect(await fs.list(directory)).toEqual([
      { name: 'real', kind: 'directory' },
      { name: 'socket', kind: 'file' },
      { name: 'to-directory', kind: 'directory' },
      { name: 'to-nothing', kind: 'file' },
    ])
    await new Promise((resolve) => server.close(resolve))
  })
})

describe('instrumented call counts', () => {
  it('show one fdatasync before each acknowledgement, and a directory sync for a new file', async () => {
    const fs = countingFileSystem(createNodeFileSystem())
    const file = await fs.open(join(directory, 'log'), 'create-new')
    await fs.syncDirectory(directory)
    for (let record = 0; record < 3; record++) {
      await file.append([new Uint8Array(100)])
      await file.sync('data')
      fs.note(`acknowledged ${record}`)
    }
    await file.close()
    expect([fs.counts.append, fs.counts.sync, fs.counts.syncDirectory, fs.writtenBytes]).toEqual([3, 3, 1, 300])
    const order = fs.log.map((event) => (event.phase === 'note' ? event.text : `${event.operation} ${event.phase}`))
    for (let record = 0; record < 3; record++) {
      const acknowledged = order.indexOf(`acknowledged ${record}`)
      expect(order[acknowledged - 1]).toBe('sync done')
      expect(order.slice(0, acknowledged).filter((line) => line === 'sync done').length).toBe(record + 1)
    }
  })
})

describe('large transfers', () => {
  it('complete in many partial steps without a gap', async () => {
    const fs = createNodeFileSystem()
    const file = await fs.open(join(directory, 'big'), 'create')
    // 12 MiB in chunks of different lengths, which take several system calls.
    const chunks = Array.from({ length: 3_333 }, (_, index) => new Uint8Array(3_700 + (index % 7)).fill(index))
    await file.writeAt(chunks, 3)
    const found = new Uint8Array(await file.sizeBytes())
    expect(await file.readAt(found, 0)).toBe(found.length)
    let at = 3
    for (const [index, chunk] of chunks.entries()) {
      if (found[at] !== (index & 0xff) || found[at + chunk.length - 1] !== (index & 0xff))
        expect(index).toBe('in place')
      at += chunk.length
    }
    expect(found.length).toBe(at)
    await file.close()
  })
})

it('is durable', () => {
  expect(createNodeFileSystem().supports.durable).toBe(true)
})
