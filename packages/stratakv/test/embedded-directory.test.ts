// @module-tag long
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@stratakv/kv'
import { expect, it, onTestFinished } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

it('reads, writes, backs up and restores a directory, while an application has it open and while none has', async () => {
  const root = await mkdtemp(join(tmpdir(), 'stratakv-embedded-directory-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const [live, copy, backup] = [join(root, 'live'), join(root, 'copy'), join(root, 'backup')]
  const command = await bundleCli()
  const run = (subcommand: string, ...flags: string[]) => NodeProcess.run({ command, subcommand, flags })
  const succeed = async (...args: Parameters<typeof run>) => {
    const { code, stdout, stderr } = await run(...args)
    expect(code, stderr).toBe(0)
    return stdout
  }
  expect((await run('scan', '--data-dir', live)).stderr).toContain('there is no database in')
  expect((await run('scan', '--data-dir', live, '--pd', 'a:1')).stderr).toContain('cannot be used with')

  await using db = await open(live, { config: { 'gc.life-time': '1h' } })
  const ifVersion = await db.set(['users', 1], 'Ada', { ttlMs: 3_600_000 })
  expect(await succeed('get', '--data-dir', live, '["users",1]')).toContain('"Ada"')
  await succeed('put', '--data-dir', live, '["users",1]', '"Bob"')
  await expect(db.delete(['users', 1], { ifVersion })).rejects.toMatchObject({ code: 'KV_VERSION_MISMATCH' })
  await succeed('backup', '--data-dir', live, backup)
  await db.set(['users', 2], 'later')
  await succeed('restore', '--data-dir', live, backup, '--replace', '--yes')
  const { entries } = await db.page()
  expect(entries).toMatchObject([{ key: ['users', 1], value: 'Bob' }])

  await succeed('restore', '--data-dir', copy, backup)
  expect(await succeed('scan', '--data-dir', copy)).toContain('"Bob"')
  await using restored = await open(copy)
  expect((await restored.page()).entries).toEqual(entries)
})
