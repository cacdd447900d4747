import { type FileHandle, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { concatBytes, FileIoError, NoSpaceError } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { describe, expect, it } from 'vitest'
import { NodeFile } from '../src/node-file.ts'
import type { WriteSyscalls } from '../src/write-fully.ts'

const durableFd = -2

/** A file in memory whose system reads and writes at most `stepBytes` in each call, as a real system may. */
function shortWriteFile(stepBytes: number, capacityBytes = Number.POSITIVE_INFINITY) {
  let content = new Uint8Array(0)
  const calls: { name: string; count: number; offset: number }[] = []
  const store = (data: Uint8Array, offset: number) => {
    const taken = data.subarray(0, Math.min(stepBytes, data.length, capacityBytes - offset))
    if (taken.length === 0 && capacityBytes <= offset) throw Object.assign(new Error('full'), { code: 'ENOSPC' })
    const next = new Uint8Array(Math.max(content.length, offset + taken.length))
    next.set(content)
    next.set(taken, offset)
    content = next
    return taken.length
  }
  const reported = (written: (error: Error | null, byteCount: number) => void, body: () => number) => {
    try {
      written(null, body())
    } catch (error) {
      written(error as Error, 0)
    }
  }
  const writes: WriteSyscalls = {
    write(fd, data, start, length, offset, written) {
      calls.push({ name: fd === durableFd ? 'durable write' : 'write', count: 1, offset })
      reported(written, () => store(data.subarray(start, start + length), offset))
    },
    writev(_fd, chunks, offset, written) {
      calls.push({ name: 'writev', count: chunks.length, offset })
      reported(written, () => store(concatBytes(...chunks), offset))
    },
    openDsync: async () => ({ fd: durableFd, close: async () => {} }) as unknown as FileHandle,
  }
  const handle = {
    fd: -1,
    async read(target: Uint8Array, start: number, length: number, offset: number) {
      const given = content.subarray(offset, offset + Math.min(stepBytes, length))
      target.set(given, start)
      return { bytesRead: given.length }
    },
    stat: async () => ({ size: content.length }),
    datasync: async () => void calls.push({ name: 'datasync', count: 0, offset: 0 }),
    sync: async () => {
      throw Object.assign(new Error('broken'), { code: 'EIO' })
    },
    close: async () => {},
  }
  return { file: new NodeFile('a', handle as unknown as FileHandle, true, writes), calls, content: () => content }
}

describe('short reads and writes', () => {
  it('are retried for the rest of a write, in whole or partial chunks', async () => {
    for (const stepBytes of [1, 2, 3, 5, 7, 100]) {
      const { file, content } = shortWriteFile(stepBytes)
      const chunks = [Uint8Array.of(1, 2, 3), new Uint8Array(0), Uint8Array.of(4), Uint8Array.of(5, 6, 7, 8)]
      await file.writeAt(chunks, 2)
      expect([...content()]).toEqual([0, 0, 1, 2, 3, 4, 5, 6, 7, 8])
      const found = new Uint8Array(20)
      expect(await file.readAt(found, 1)).toBe(9)
      expect([...found.subarray(0, 9)]).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8])
    }
  })

  it('pass at most IOV_MAX buffers per call', async () => {
    const { file, calls, content } = shortWriteFile(1_000_000)
    await file.writeAt(
      Array.from({ length: 2_049 }, (_, index) => Uint8Array.of(index)),
      0,
    )
    expect(calls).toEqual([
      { name: 'writev', count: 1_024, offset: 0 },
      { name: 'writev', count: 1_024, offset: 1_024 },
      { name: 'write', count: 1, offset: 2_048 },
    ])
    expect(content().every((byte, index) => byte === (index & 0xff))).toBe(true)
  })

  it('fail if no bytes are written, instead of retrying forever', async () => {
    const { file } = shortWriteFile(0)
    const error = await file.writeAt([Uint8Array.of(1)], 0).catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(FileIoError)
    expect(error).toMatchObject({ operation: 'write', errno: 'EIO' })
  })

  it('report the errno of a failure part-way through', async () => {
    const { file, content } = shortWriteFile(2, 5)
    const error = await file.append([new Uint8Array(9).fill(1)]).catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(NoSpaceError)
    expect(content().length).toBe(5)
  })
})

describe('a synced write', () => {
  it('syncs once, when every byte is written', async () => {
    const { file, calls } = shortWriteFile(2)
    await file.writeAt([Uint8Array.of(1, 2, 3, 4)], 0, 'data')
    expect(calls.map(({ name }) => name)).toEqual(['write', 'write', 'datasync'])
  })

  it('is one system call if the file has no other unsynced changes', async () => {
    const { file, calls } = shortWriteFile(9)
    const made = async (body: () => Promise<unknown>) => {
      const before = calls.length
      await body()
      return calls.slice(before).map(({ name }) => name)
    }
    const synced = () => file.writeAt([Uint8Array.of(1)], 0, 'data')
    // What another handle has written before counts as not synced.
    expect(await made(synced)).toEqual(['write', 'datasync'])
    expect(await made(synced)).toEqual(['durable write'])
    expect(await made(() => file.writeAt([Uint8Array.of(2)], 1))).toEqual(['write'])
    expect(await made(synced)).toEqual(['write', 'datasync'])
    await file.append([Uint8Array.of(3)])
    await file.sync('data')
    expect(await made(synced)).toEqual(['durable write'])
    await file.close()
  })

  it.runIf(process.platform === 'linux')(
    'goes to the open file even if its path now refers to another one',
    async () => {
      const directory = await mkdtemp(join(tmpdir(), 'stratakv-file-io-'))
      const fs = createNodeFileSystem()
      const file = await fs.open(join(directory, 'old'), 'create-new')
      await file.writeAt([Uint8Array.of(1)], 0, 'data')
      await fs.rename(join(directory, 'old'), join(directory, 'new'))
      await (await fs.open(join(directory, 'old'), 'create-new')).close()
      await file.writeAt([Uint8Array.of(2)], 1, 'data')
      await file.close()
      expect([...(await readFile(join(directory, 'new')))]).toEqual([1, 2])
      expect((await readFile(join(directory, 'old'))).length).toBe(0)
      await rm(directory, { recursive: true })
    },
  )

  it('reports which of its two steps failed, and does not sync a partial write', async () => {
    const broken = await shortWriteFile(9)
      .file.writeAt([Uint8Array.of(1)], 0, 'all')
      .catch((caught: unknown) => caught)
    expect(broken).toMatchObject({ operation: 'sync', errno: 'EIO' })
    const { file, calls } = shortWriteFile(2, 3)
    const full = await file.writeAt([Uint8Array.of(1, 2, 3, 4, 5)], 0, 'data').catch((caught: unknown) => caught)
    expect(full).toBeInstanceOf(NoSpaceError)
    expect(calls.map(({ name }) => name)).not.toContain('datasync')
  })
})
