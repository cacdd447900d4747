import { execFile } from 'node:child_process'
import { on, once } from 'node:events'
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { Worker } from 'node:worker_threads'
import { ClosedError, open, ReadOnlyError } from '@stratakv/kv'
import { StorageNode } from '@stratakv/server'
import { describe, expect, it, onTestFinished } from 'vitest'
import { collect } from './open-database.ts'
import { bundledKv, Opener, ownerOf, temporaryDirectory } from './support/opener.ts'

describe('in one process', () => {
  it('opens a directory many times at once and under several names, and closes each handle alone', async () => {
    const directory = join(temporaryDirectory(), 'data')
    const handles = await Promise.all([open(directory), open(directory), open(pathToFileURL(directory))])
    symlinkSync(directory, `${directory}-link`)
    handles.push(await open(`${directory}-link`))
    for (const [index, db] of handles.entries()) {
      expect(await db.increment(['n'])).toBe(index + 1)
      await db.close()
      await expect(db.get(['n'])).rejects.toThrow(ClosedError)
    }
    expect(readdirSync(directory)).not.toContain('SOCKET')
  })

  it('accepts the settings with which the directory is open in any form, and rejects others', async () => {
    const directory = temporaryDirectory()
    await using _ = await open(directory, {
      config: { gc: { 'life-time': '1h' }, 'storage.block-cache.capacity': '8MiB' },
    })
    for (const config of [{}, { 'gc.life-time': 3_600_000 }, { 'gc.run-interval': '10m' }])
      await (await open(directory, { config })).close()
    await expect(open(directory, { config: { 'gc.life-time': '2h' } })).rejects.toThrow(/gc.life-time.*"1h".*process/)
    await expect(open(directory, { config: { 'pd.endpoints': ['a:1'] } })).rejects.toThrow('does not apply')
  })

  it('accepts a directory with unrelated files, and leaves that of another database alone', async () => {
    const [mixed, leveldb, taken] = [temporaryDirectory(), temporaryDirectory(), temporaryDirectory()]
    mkdirSync(join(mixed, 'lost+found'))
    for (const name of ['.gitkeep', 'app.sqlite']) writeFileSync(join(mixed, name), 'x')
    await (await open(mixed)).close()
    writeFileSync(join(leveldb, 'CURRENT'), '')
    mkdirSync(join(taken, 'snap'))
    for (const directory of [leveldb, taken]) {
      await expect(open(directory)).rejects.toMatchObject({ code: 'SERVER_FOREIGN_DATA_DIRECTORY' })
      expect(readdirSync(directory)).toHaveLength(1)
    }
  })

  it('rejects the writes of a read-only handle, which sees those of others and creates nothing', async () => {
    const directory = join(temporaryDirectory(), 'data')
    await expect(open(directory, { readOnly: true })).rejects.toMatchObject({ code: 'SERVER_DATA_DIRECTORY_MISSING' })
    await using writer = await open(directory)
    await using db = await open(directory, { readOnly: true })
    await writer.set(['a'], 1)
    const writes = [db.set(['a'], 2), db.increment(['a']), db.clear([]), db.transaction((tx) => tx.delete(['a']))]
    await Promise.all(writes.map((write) => expect(write).rejects.toThrow(ReadOnlyError)))
    expect(await db.transaction((tx) => tx.get(['a']))).toBe(1)
  })

  it('names the version of an owner that it cannot use', async () => {
    const directory = temporaryDirectory()
    const server = createServer((socket) => socket.resume().end('{"protocol":99,"version":"9.0.0","pid":7}\n'))
    onTestFinished(() => void server.close())
    await once(server.listen(join(directory, 'SOCKET')), 'listening')
    await expect(open(directory)).rejects.toThrow('is open in process 7 with version 9.0.0')
  })
})

describe('with other threads and processes', { tags: 'long' }, () => {
  it('says so if a server has the directory', async () => {
    const dataDir = temporaryDirectory()
    await using _ = await StorageNode.open({ dataDir })
    await expect(open(dataDir)).rejects.toThrow(/locked by process \d+, which cannot be reached.*tikv:/)
  })

  it('shares a long path with another copy of the packages', async () => {
    const directory = join(temporaryDirectory(), 'long-'.repeat(30))
    const copy = await import(await bundledKv())
    const first = await copy.open(directory)
    await using second = await open(directory)
    await first.set(['a'], 1)
    expect(await second.get(['a'])).toBe(1)
    await first.close()
    expect(await second.increment(['a'])).toBe(2)
  })

  it('takes over from a worker thread that is terminated', async () => {
    const directory = temporaryDirectory()
    const source = `const { parentPort, workerData: [bundle, directory] } = require('node:worker_threads')
      import(bundle).then(async ({ open }) => {
        const db = await open(directory)
        for (;;) parentPort.postMessage(await db.increment(['n']))
      })`
    for (let round = 0; round < 3; round++) {
      const worker = new Worker(source, { eval: true, execArgv: [], workerData: [await bundledKv(), directory] })
      let acknowledged = 0
      worker.on('message', (sum) => (acknowledged = sum))
      await once(worker, 'message')
      await using db = await open(directory)
      await worker.terminate()
      expect(await db.increment(['n'])).toBeGreaterThan(acknowledged)
    }
  })

  it('continues calls, snapshots and watches when the owner closes or is killed, with its settings', async () => {
    const directory = temporaryDirectory()
    const config = { 'gc.life-time': '24h' }
    for (const end of ['close', 'kill']) {
      const owner = await Opener.open(directory, { config })
      await using db = await open(directory)
      const changes = collect(db.watch([end], { from: (await db.snapshot()).timestamp }), 3)
      await owner.run(({ db }, key) => db.set([key], 1), end)
      const snapshot = await db.snapshot()
      await db.set([end], 2)
      await (end === 'kill' ? owner.kill() : owner.run(({ db }) => db.close()))
      await db.set([end], 3)
      expect([(await changes).map(({ value }) => value), await snapshot.get([end])]).toEqual([[1, 2, 3], 1])
      expect(ownerOf(directory)).toBe(process.pid)
      await (await Opener.open(directory, { config })).kill()
    }
  })

  it('does not recreate a directory that was deleted', async () => {
    const directory = join(temporaryDirectory(), 'data')
    const owner = await Opener.open(directory)
    await using db = await open(directory)
    rmSync(directory, { recursive: true })
    const warned = once(process, 'warning')
    await owner.kill()
    await warned
    await expect(db.get(['a'])).rejects.toMatchObject({ code: 'SERVER_DATA_DIRECTORY_MISSING' })
  })

  it.each(['a new database', 'its own copy'])(
    'harms neither a directory that is moved away nor %s in its place',
    async (kind) => {
      const [directory, moved, other] = ['data', 'moved', 'other'].map((name) => join(temporaryDirectory(), name)) as [
        string,
        string,
        string,
      ]
      await (await open(directory)).close()
      if (kind === 'its own copy') cpSync(directory, other, { recursive: true })
      else await (await open(other)).close()
      const owner = await Opener.open(directory)
      await owner.run(({ db }) => db.set(['old'], 1))
      // The owner is expected to warn that its node has failed.
      await owner.run(() => void process.on('warning', () => {}))
      owner.child.kill('SIGSTOP')
      renameSync(directory, moved)
      renameSync(other, directory)
      const db = await open(directory)
      await db.set(['new'], 2)
      owner.child.kill('SIGCONT')
      // Enough for new log files and a flush, unless the owner notices first.
      await owner.run(async ({ db }) => {
        await Promise.allSettled(
          Array.from({ length: 8 }, (_, index) =>
            db.set(['large', index], 'x'.repeat(1e6), { signal: AbortSignal.timeout(5000) }),
          ),
        )
        await db.close().catch(() => {})
      })
      await owner.kill()
      expect(existsSync(join(directory, 'SOCKET'))).toBe(true)
      await db.close()
      await using replacement = await open(directory)
      await using original = await open(moved)
      expect(await replacement.getMany([['old'], ['new']])).toEqual([undefined, 2])
      expect(await original.getMany([['old'], ['new']])).toEqual([1, undefined])
    },
  )

  it('stops an owner whose directory is deleted, and creates a new database at its path', async () => {
    const directory = join(temporaryDirectory(), 'data')
    await using old = await open(directory)
    const warnings = on(process, 'warning')
    onTestFinished(() => void warnings.return?.())
    rmSync(directory, { recursive: true })
    await warnings.next()
    await expect(old.set(['a'], 1)).rejects.toMatchObject({ code: 'SERVER_DATA_DIRECTORY_MISSING' })
    await using db = await open(directory)
    expect(await db.increment(['a'])).toBe(1)
  })

  it('warns while it waits for an owner that does not respond', async () => {
    const directory = temporaryDirectory()
    const owner = await Opener.open(directory)
    owner.child.kill('SIGSTOP')
    const opening = open(directory)
    expect(await once(process, 'warning')).toMatchObject([{ code: 'KV_OWNER_NOT_RESPONDING' }])
    owner.child.kill('SIGCONT')
    await (await opening).close()
  })

  it('creates the files that the next owner writes to with the permissions of the umask in a setgid directory', async () => {
    const directory = temporaryDirectory()
    chmodSync(directory, 0o2770)
    const source = `import { open } from '${await bundledKv()}'; process.umask(2); await (await open('${directory}')).close()`
    await promisify(execFile)(process.execPath, ['--input-type=module', '-e', source])
    const engine = `kv/${readdirSync(join(directory, 'kv'))[0]}`
    for (const name of ['LOCK', engine, `${engine}/LOCK`, `${engine}/STRATAKV-SYNCED`, 'pd/LOCK'])
      expect(statSync(join(directory, name)).mode & 0o020, name).toBe(0o020)
  })

  it.skipIf(process.geteuid?.() !== 0)("does not let root become the owner of another user's database", async () => {
    const directory = temporaryDirectory()
    await (await open(directory)).close()
    chownSync(join(directory, 'LOCK'), 1234, 1234)
    await expect(open(directory)).rejects.toThrow('belongs to user 1234')
  })

  it('lets a script end without close, after its writes, and not while it watches', async () => {
    const directory = temporaryDirectory()
    const bundle = await bundledKv()
    const run = (location: string, code: string) => {
      const source = `import { open } from '${bundle}'; const db = await open('${location}'); ${code}`
      return promisify(execFile)(process.execPath, ['--input-type=module', '-e', source])
    }
    const write = "db.increment(['n']); db.set(['big'], 'x'.repeat(1e6)); await db.list().next()"
    await run(':memory:', write)
    await run(directory, write)
    expect(readdirSync(directory)).not.toContain('SOCKET')
    await using db = await open(directory)
    await run(directory, write)
    expect([await db.get(['n']), await db.count()]).toEqual([2, 2])
    const watching = run(
      directory,
      "const watch = db.watch(['w']); await db.set(['ready'], 1); for await (const _ of watch) break; console.log('seen')",
    )
    await expect.poll(() => db.get(['ready'])).toBe(1)
    await db.set(['w'], 1)
    expect((await watching).stdout).toBe('seen\n')
    await using node = await StorageNode.open({
      config: { 'storage.engine': 'memory', 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0' },
    })
    await run(`tikv://${(await node.serve()).pd}`, write)
    expect(await (await open(node, { sweepIntervalMs: Number.POSITIVE_INFINITY })).get(['n'])).toBe(1)
  })
})
