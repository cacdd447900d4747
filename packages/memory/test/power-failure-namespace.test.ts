import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { seededRng } from './seeded-rng.ts'

describe('directory entries after a power failure', () => {
  it('are durable only once their directory is synced, even if the data is', async () => {
    const disk = createMemoryDisk({ random: seededRng(1) })
    const file = await disk.open('/a', 'create-new')
    await file.append([Uint8Array.of(1)])
    await file.sync('all')
    expect(outcomes(await cuts(disk))).toEqual(['', '/a=1'])
    await disk.syncDirectory('/')
    expect(outcomes(await cuts(disk))).toEqual(['/a=1'])
  })

  it('of a synced directory are lost if the entry of that directory is', async () => {
    const disk = createMemoryDisk({ random: seededRng(2) })
    await disk.createDirectory('/dir')
    await writeDurableFile(disk, '/dir/a', 1)
    await disk.syncDirectory('/dir')
    expect(outcomes(await cuts(disk))).toEqual(['', '/dir/a=1'])
    await disk.syncDirectory('/')
    expect(outcomes(await cuts(disk))).toEqual(['/dir/a=1'])
  })

  it('are the old or the new one after a rename over an existing file', async () => {
    const disk = createMemoryDisk({ random: seededRng(3) })
    await writeDurableFile(disk, '/current', 1)
    await writeDurableFile(disk, '/next', 2)
    await disk.syncDirectory('/')
    await disk.rename('/next', '/current')
    expect(outcomes(await cuts(disk))).toEqual(['/current=1 /next=2', '/current=2'])
    await disk.syncDirectory('/')
    expect(outcomes(await cuts(disk))).toEqual(['/current=2'])
  })

  it('follow a file through several renames', async () => {
    const disk = createMemoryDisk({ random: seededRng(4) })
    await writeDurableFile(disk, '/a', 1)
    await disk.syncDirectory('/')
    await disk.rename('/a', '/b')
    await disk.rename('/b', '/c')
    expect(outcomes(await cuts(disk))).toEqual(['/a=1', '/b=1', '/c=1'])
  })

  it('reappear if their removal was not synced, with the synced contents of the file', async () => {
    const disk = createMemoryDisk({ random: seededRng(5) })
    await writeDurableFile(disk, '/a', 1)
    await disk.syncDirectory('/')
    await disk.remove('/a')
    expect(outcomes(await cuts(disk))).toEqual(['', '/a=1'])
    await disk.syncDirectory('/')
    expect(outcomes(await cuts(disk))).toEqual([''])
  })

  it('that are hard links to one file remain so', async () => {
    const disk = createMemoryDisk({ random: seededRng(6) })
    await writeDurableFile(disk, '/a', 1)
    await disk.link('/a', '/b')
    await disk.syncDirectory('/')
    const file = await disk.open('/a', 'write')
    await file.writeAt([Uint8Array.of(2)], 0)
    expect(outcomes(await cuts(disk))).toEqual(['/a=1 /b=1', '/a=2 /b=2'])
    const clone = disk.cloneAfterPowerFailure()
    const cloned = await clone.open('/b', 'write')
    await cloned.writeAt([Uint8Array.of(7)], 0)
    expect(await describeFiles(clone)).toBe('/a=7 /b=7')
  })

  it('never lose a file that moves into a directory whose own entry is not durable', async () => {
    const disk = createMemoryDisk({ random: seededRng(7) })
    await disk.createDirectory('/old')
    await writeDurableFile(disk, '/old/a', 1)
    await disk.syncDirectory('/old')
    await disk.syncDirectory('/')
    await disk.createDirectory('/new/deep')
    await disk.rename('/old/a', '/new/deep/a')
    expect(outcomes(await cuts(disk))).toEqual(['/new/deep/a=1', '/old/a=1'])
    await disk.syncDirectory('/old')
    expect(outcomes(await cuts(disk))).toEqual(['/new/deep/a=1'])
  })

  it('never lose a file that moved out of a directory before it was removed', async () => {
    const disk = createMemoryDisk({ random: seededRng(8) })
    await disk.createDirectory('/old')
    await disk.createDirectory('/kept')
    await writeDurableFile(disk, '/old/a', 1)
    for (const path of ['/old', '/kept', '/']) await disk.syncDirectory(path)
    await disk.rename('/old/a', '/kept/a')
    await disk.removeDirectory('/old')
    await disk.syncDirectory('/')
    expect(outcomes(await cuts(disk))).toEqual(['/kept/a=1'])
  })

  it('of moved directories are always reachable from the root', async () => {
    const disk = createMemoryDisk({ random: seededRng(9) })
    for (const path of ['/a', '/b']) {
      await disk.createDirectory(path)
      await writeDurableFile(disk, `${path}/file`, path === '/a' ? 1 : 2)
      await disk.syncDirectory(path)
    }
    await disk.syncDirectory('/')
    await disk.rename('/a', '/b/a')
    await disk.rename('/b/a', '/a')
    await disk.rename('/b', '/a/b')
    for (const found of await cuts(disk)) expect(found.match(/file=\d/g)?.sort()).toEqual(['file=1', 'file=2'])
  })

  it('are not covered by a directory sync that started before their call resolved', async () => {
    const disk = createMemoryDisk({ random: seededRng(10) })
    await writeDurableFile(disk, '/a', 1)
    await disk.syncDirectory('/')
    await Promise.all([disk.rename('/a', '/b'), disk.syncDirectory('/')])
    expect(outcomes(await cuts(disk))).toEqual(['/a=1', '/b=1'])
  })

  it('contain every durable file exactly once after any renames', async () => {
    const names = ['/a', '/b', '/c', '/d/a', '/d/b', '/e/a']
    const name = fc.constantFrom(...names)
    const step = fc.oneof(
      { weight: 5, arbitrary: fc.record({ type: fc.constant('rename' as const), from: name, to: name }) },
      {
        weight: 1,
        arbitrary: fc.record({ type: fc.constant('sync' as const), directory: fc.constantFrom('/', '/d', '/e') }),
      },
    )
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 12 }), fc.integer(), async (steps, seed) => {
        const disk = createMemoryDisk({ random: seededRng(seed) })
        for (const directory of ['/d', '/e']) await disk.createDirectory(directory)
        await writeDurableFile(disk, '/a', 1)
        await writeDurableFile(disk, '/b', 2)
        await writeDurableFile(disk, '/d/a', 3)
        for (const directory of ['/', '/d', '/e']) await disk.syncDirectory(directory)
        /** The path of each file. Renames to a path that exists are skipped. */
        const placed = new Map([
          ['/a', 1],
          ['/b', 2],
          ['/d/a', 3],
        ])
        const durable = new Map<number, Set<string>>([...placed].map(([path, file]) => [file, new Set([path])]))
        for (const each of steps) {
          if (each.type === 'sync') {
            await disk.syncDirectory(each.directory)
            for (const [path, file] of placed) if (parentOf(path) === each.directory) durable.set(file, new Set([path]))
          } else {
            const file = placed.get(each.from)
            if (file === undefined || placed.has(each.to)) continue
            await disk.rename(each.from, each.to)
            placed.delete(each.from)
            placed.set(each.to, file)
            durable.get(file)!.add(each.to)
          }
        }
        for (let cut = 0; cut < 6; cut++) {
          const found = (await describeFiles(disk.cloneAfterPowerFailure())).split(' ').filter((entry) => entry !== '')
          expect(found.map((entry) => entry.at(-1)).sort()).toEqual(['1', '2', '3'])
          for (const entry of found) {
            const [path, file] = entry.split('=')
            expect([...durable.get(Number(file))!]).toContain(path)
          }
        }
      }),
      { numRuns: 200 },
    )
  })
})

/** Creates a file with one byte, which is durable. The file's name is not. */
async function writeDurableFile(disk: MemoryDisk, path: string, value: number): Promise<void> {
  const file = await disk.open(path, 'create-new')
  await file.append([Uint8Array.of(value)])
  await file.sync('all')
  await file.close()
}

/** The files after each of 40 simulated power failures from the current state. */
function cuts(disk: MemoryDisk): Promise<string[]> {
  return Promise.all(Array.from({ length: 40 }, () => describeFiles(disk.cloneAfterPowerFailure())))
}

function outcomes(found: readonly string[]): string[] {
  return [...new Set(found)].sort()
}

/** Every file with its first byte: `/a=1 /directory/b=2`. */
async function describeFiles(disk: MemoryDisk, directory = ''): Promise<string> {
  const entries: string[] = []
  for (const { name, kind } of await disk.list(directory)) {
    const path = `${directory}/${name}`
    if (kind === 'directory') entries.push(await describeFiles(disk, path))
    else {
      const file = await disk.open(path, 'read')
      const byte = new Uint8Array(1)
      entries.push(`${path}=${(await file.readAt(byte, 0)) === 0 ? '' : byte[0]}`)
      await file.close()
    }
  }
  return entries.filter((entry) => entry !== '').join(' ')
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/'
}
