import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { backUpCluster } from '@stratakv/admin'
import { open } from '@stratakv/kv'
import { expect, it, onTestFinished, vi } from 'vitest'
import { keyCommands } from '../src/data-command.ts'

const dayMs = 86_400_000

it('does not expire the keys of a directory by reading it or backing it up with a wrong clock', async () => {
  const root = await mkdtemp(join(tmpdir(), 'stratakv-read-only-commands-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const dataDir = join(root, 'data')
  {
    await using db = await open(dataDir)
    await db.set(['session'], 'ada', { ttlMs: dayMs })
  }

  {
    using _now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 365 * dayMs)
    using write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
    const scan = keyCommands().find((command) => command.name() === 'scan')!
    await scan.parseAsync(['--data-dir', dataDir], { from: 'user' })
    expect(write).toHaveBeenCalled()
    await backUpCluster({ dataDir }, join(root, 'backup'))
  }

  await using db = await open(dataDir)
  expect(await db.get(['session'])).toBe('ada')
})
