import type { FileSystem } from '../src/file-system.ts'
import {
  bytesOf,
  type DefineDiskTest,
  pattern,
  readAll,
  readFile,
  rejectionOf,
  withFile,
  writeFile,
} from './file-system-fixture.ts'
import type { TestApi } from './test-api.ts'

/** Tests for opening, listing, renaming, linking and removing. */
export function fileNamespaceTests({ expect }: TestApi, diskTest: DefineDiskTest): void {
  diskTest('honors each open mode', async ({ fs, pathOf }) => {
    for (const mode of ['read', 'write'] as const) {
      const { code, path } = await rejectionOf(fs.open(pathOf('missing'), mode))
      expect({ mode, code, path }).toEqual({ mode, code: 'FS_NOT_FOUND', path: pathOf('missing') })
    }
    expect(await fs.stat(pathOf('missing'))).toBe(undefined)
    for (const mode of ['create', 'create-new'] as const) {
      const created = await fs.open(pathOf(mode), mode)
      expect(await created.append([bytesOf(1)])).toBe(0)
      await created.close()
    }
    const reopened = await fs.open(pathOf('create'), 'create')
    expect(await readAll(reopened)).toEqual(bytesOf(1))
    await reopened.close()
    const writer = await fs.open(pathOf('create'), 'write')
    expect(await writer.append([bytesOf(2)])).toBe(1)
    expect(await readAll(writer)).toEqual(bytesOf(1, 2))
    await writer.close()
    const { code, path } = await rejectionOf(fs.open(pathOf('create'), 'create-new'))
    expect({ code, path }).toEqual({ code: 'FS_EXISTS', path: pathOf('create') })
    expect(await readFile(fs, pathOf('create'))).toEqual(bytesOf(1, 2))
  })

  diskTest('lets only one of two concurrent calls create a new file', async ({ fs, pathOf }) => {
    const outcomes = await Promise.allSettled([fs.open(pathOf('a'), 'create-new'), fs.open(pathOf('a'), 'create-new')])
    expect(outcomes.map((outcome) => outcome.status).sort()).toEqual(['fulfilled', 'rejected'])
    for (const outcome of outcomes) if (outcome.status === 'fulfilled') await outcome.value.close()
  })

  diskTest('requires the parent directory to exist', async ({ fs, pathOf }) => {
    await writeFile(fs, pathOf('a'), bytesOf(1))
    for (const mode of ['read', 'write', 'create', 'create-new'] as const) {
      expect((await rejectionOf(fs.open(pathOf('no/such'), mode))).code).toBe('FS_NOT_FOUND')
    }
    const { code, path } = await rejectionOf(fs.rename(pathOf('a'), pathOf('no/such')))
    expect({ code, path }).toEqual({ code: 'FS_NOT_FOUND', path: pathOf('no/such') })
    if (fs.supports.link)
      expect((await rejectionOf(fs.link(pathOf('a'), pathOf('no/such')))).path).toBe(pathOf('no/such'))
    expect((await rejectionOf(fs.lock(pathOf('no/such')))).code).toBe('FS_NOT_FOUND')
    expect((await rejectionOf(fs.open(pathOf('a/below'), 'create'))).errno).toBe('ENOTDIR')
    expect(await readFile(fs, pathOf('a'))).toEqual(bytesOf(1))
  })

  diskTest('does not open a directory', async ({ fs, pathOf }) => {
    await fs.createDirectory(pathOf('dir'))
    for (const mode of ['read', 'write', 'create'] as const) {
      const { code, errno } = await rejectionOf(fs.open(pathOf('dir'), mode))
      expect({ mode, code, errno }).toEqual({ mode, code: 'FS_IO', errno: 'EISDIR' })
    }
  })

  diskTest('creates directories recursively and idempotently', async ({ fs, pathOf }) => {
    await fs.createDirectory(pathOf('one/two/three'))
    await fs.createDirectory(pathOf('one/two/three'))
    await fs.createDirectory(pathOf('one'))
    expect(await fs.stat(pathOf('one/two/three'))).toEqual({ kind: 'directory', sizeBytes: 0 })
    await writeFile(fs, pathOf('one/file'), bytesOf(1))
    expect((await rejectionOf(fs.createDirectory(pathOf('one/file')))).code).toBe('FS_EXISTS')
    expect((await rejectionOf(fs.createDirectory(pathOf('one/file/below')))).errno).toBe('ENOTDIR')
  })

  diskTest('stats kind and size, and returns undefined for a missing path', async ({ fs, root, pathOf }) => {
    await writeFile(fs, pathOf('a'), pattern(4_321))
    expect(await fs.stat(pathOf('a'))).toEqual({ kind: 'file', sizeBytes: 4_321 })
    expect(await fs.stat(root)).toEqual({ kind: 'directory', sizeBytes: 0 })
    expect(await fs.stat(pathOf('b'))).toBe(undefined)
    expect(await fs.stat(pathOf('no/such'))).toBe(undefined)
    expect(await fs.stat(pathOf('a/below'))).toBe(undefined)
  })

  diskTest('lists in byte order of the names', async ({ fs, root, pathOf }) => {
    expect(await fs.list(root)).toEqual([])
    // U+FF5E comes before U+1F600 in UTF-8; JavaScript compares them in the opposite order.
    const names = ['10', '9', 'B', 'a', 'aa', 'b', 'é', '～', '\u{1f600}']
    for (const name of [...names].reverse()) await writeFile(fs, pathOf(name), bytesOf(1))
    await fs.createDirectory(pathOf('az'))
    await writeFile(fs, pathOf('az/below'), bytesOf(1))
    expect(await listNames(fs, root)).toEqual(['10', '9', 'B', 'a', 'aa', 'az/', 'b', 'é', '～', '\u{1f600}'])
    expect(await listNames(fs, pathOf('az'))).toEqual(['below'])
    const { code, path } = await rejectionOf(fs.list(pathOf('missing')))
    expect({ code, path }).toEqual({ code: 'FS_NOT_FOUND', path: pathOf('missing') })
    expect((await rejectionOf(fs.list(pathOf('a')))).errno).toBe('ENOTDIR')
  })

  diskTest('renames over an existing file, whose handles stay usable', async ({ fs, root, pathOf }) => {
    await writeFile(fs, pathOf('new'), pattern(100, 1))
    await writeFile(fs, pathOf('current'), pattern(200, 2))
    const replaced = await fs.open(pathOf('current'), 'write')
    const moved = await fs.open(pathOf('new'), 'write')
    await fs.rename(pathOf('new'), pathOf('current'))
    expect(await listNames(fs, root)).toEqual(['current'])
    expect(await readFile(fs, pathOf('current'))).toEqual(pattern(100, 1))
    expect(await readAll(replaced)).toEqual(pattern(200, 2))
    await replaced.append([bytesOf(1)])
    expect(await replaced.sizeBytes()).toBe(201)
    await moved.append([bytesOf(9)])
    expect((await fs.stat(pathOf('current')))?.sizeBytes).toBe(101)
    await replaced.close()
    await moved.close()
  })

  diskTest(
    'renames into another directory, and renames a directory with its contents',
    async ({ fs, root, pathOf }) => {
      await fs.createDirectory(pathOf('from/deep'))
      await fs.createDirectory(pathOf('to'))
      await writeFile(fs, pathOf('from/deep/a'), pattern(10))
      await fs.rename(pathOf('from/deep/a'), pathOf('to/b'))
      expect(await readFile(fs, pathOf('to/b'))).toEqual(pattern(10))
      expect(await listNames(fs, pathOf('from/deep'))).toEqual([])
      await writeFile(fs, pathOf('from/deep/c'), bytesOf(3))
      await fs.rename(pathOf('from'), pathOf('to/moved'))
      expect(await listNames(fs, root)).toEqual(['to/'])
      expect(await readFile(fs, pathOf('to/moved/deep/c'))).toEqual(bytesOf(3))
    },
  )

  diskTest('rejects invalid renames', async ({ fs, root, pathOf }) => {
    const missing = await rejectionOf(fs.rename(pathOf('missing'), pathOf('b')))
    expect({ code: missing.code, path: missing.path }).toEqual({ code: 'FS_NOT_FOUND', path: pathOf('missing') })
    await writeFile(fs, pathOf('a'), bytesOf(1))
    await fs.createDirectory(pathOf('dir'))
    await writeFile(fs, pathOf('dir/kept'), bytesOf(2))
    expect((await rejectionOf(fs.rename(pathOf('a'), pathOf('dir')))).code).toBe('FS_IO')
    expect((await rejectionOf(fs.rename(pathOf('dir'), pathOf('dir/inside')))).code).toBe('FS_IO')
    expect((await rejectionOf(fs.rename(pathOf('dir'), pathOf('a')))).code).toBe('FS_IO')
    await fs.rename(pathOf('a'), pathOf('a'))
    expect(await listNames(fs, root)).toEqual(['a', 'dir/'])
    expect(await readFile(fs, pathOf('a'))).toEqual(bytesOf(1))
    expect(await readFile(fs, pathOf('dir/kept'))).toEqual(bytesOf(2))
  })

  diskTest('creates hard links, where supported', async ({ fs, root, pathOf }) => {
    await writeFile(fs, pathOf('a'), pattern(50))
    if (!fs.supports.link) {
      const { code, errno } = await rejectionOf(fs.link(pathOf('a'), pathOf('b')))
      expect({ code, errno }).toEqual({ code: 'FS_IO', errno: 'ENOTSUP' })
      expect(await listNames(fs, root)).toEqual(['a'])
      return
    }
    await fs.link(pathOf('a'), pathOf('b'))
    expect(await listNames(fs, root)).toEqual(['a', 'b'])
    await withFile(fs, pathOf('b'), (file) => file.append([bytesOf(5)]))
    expect((await fs.stat(pathOf('a')))?.sizeBytes).toBe(51)
    // Both names refer to the same file, so the rename is a no-op (POSIX rename(2)).
    await fs.rename(pathOf('a'), pathOf('b'))
    expect(await listNames(fs, root)).toEqual(['a', 'b'])
    await fs.remove(pathOf('a'))
    expect((await readFile(fs, pathOf('b'))).length).toBe(51)

    await writeFile(fs, pathOf('c'), bytesOf(1))
    const existing = await rejectionOf(fs.link(pathOf('b'), pathOf('c')))
    expect({ code: existing.code, path: existing.path }).toEqual({ code: 'FS_EXISTS', path: pathOf('c') })
    const missing = await rejectionOf(fs.link(pathOf('missing'), pathOf('d')))
    expect({ code: missing.code, path: missing.path }).toEqual({ code: 'FS_NOT_FOUND', path: pathOf('missing') })
    expect(await readFile(fs, pathOf('c'))).toEqual(bytesOf(1))
  })

  diskTest('removes a file while its handles stay usable', async ({ fs, root, pathOf }) => {
    await writeFile(fs, pathOf('a'), pattern(5_000))
    const file = await fs.open(pathOf('a'), 'write')
    await fs.remove(pathOf('a'))
    expect(await listNames(fs, root)).toEqual([])
    expect(await fs.stat(pathOf('a'))).toBe(undefined)
    expect(await readAll(file)).toEqual(pattern(5_000))
    expect(await file.append([bytesOf(1)])).toBe(5_000)
    await file.sync('data')
    // A new file with the same name is a different file.
    await writeFile(fs, pathOf('a'), bytesOf(9))
    expect(await file.sizeBytes()).toBe(5_001)
    await file.close()
    expect(await readFile(fs, pathOf('a'))).toEqual(bytesOf(9))
  })

  diskTest('rejects invalid removals', async ({ fs, pathOf }) => {
    const { code, path } = await rejectionOf(fs.remove(pathOf('missing')))
    expect({ code, path }).toEqual({ code: 'FS_NOT_FOUND', path: pathOf('missing') })
    await fs.createDirectory(pathOf('dir'))
    expect((await rejectionOf(fs.remove(pathOf('dir')))).code).toBe('FS_IO')
    expect((await fs.stat(pathOf('dir')))?.kind).toBe('directory')
    await writeFile(fs, pathOf('a'), bytesOf(1))
    expect((await rejectionOf(fs.removeDirectory(pathOf('a')))).errno).toBe('ENOTDIR')
    expect(await readFile(fs, pathOf('a'))).toEqual(bytesOf(1))
  })

  diskTest('removes a directory recursively, and ignores a missing one', async ({ fs, root, pathOf }) => {
    await fs.createDirectory(pathOf('dir/deep'))
    await writeFile(fs, pathOf('dir/a'), bytesOf(1))
    await writeFile(fs, pathOf('dir/deep/b'), pattern(500))
    const file = await fs.open(pathOf('dir/deep/b'), 'read')
    await fs.removeDirectory(pathOf('dir'))
    expect(await listNames(fs, root)).toEqual([])
    expect(await readAll(file)).toEqual(pattern(500))
    await file.close()
    await fs.removeDirectory(pathOf('dir'))
    await fs.createDirectory(pathOf('dir'))
    expect(await listNames(fs, pathOf('dir'))).toEqual([])
  })

  diskTest('syncs a directory', async ({ fs, root, pathOf }) => {
    await writeFile(fs, pathOf('a'), bytesOf(1))
    await fs.syncDirectory(root)
    await fs.remove(pathOf('a'))
    await Promise.all([fs.syncDirectory(root), fs.syncDirectory(root)])
    expect((await rejectionOf(fs.syncDirectory(pathOf('missing')))).code).toBe('FS_NOT_FOUND')
  })
}

/** Lists the names in a directory. Subdirectory names end with `/`. */
async function listNames(fs: FileSystem, path: string): Promise<string[]> {
  const entries = await fs.list(path)
  return entries.map((entry) => (entry.kind === 'directory' ? `${entry.name}/` : entry.name))
}
