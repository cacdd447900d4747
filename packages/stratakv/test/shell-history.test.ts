import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { historyFile, readHistory, saveHistory } from '../src/shell/shell-history.ts'

it('keeps the newest lines in a file that only its owner can read', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-history-'))
  const file = historyFile({ XDG_STATE_HOME: directory })
  expect(readHistory(file)).toEqual([])
  saveHistory(file, ['get b', 'get a'])
  expect(readHistory(file)).toEqual(['get b', 'get a'])
  expect((await stat(file)).mode & 0o777).toBe(0o600)
  saveHistory(
    file,
    Array.from({ length: 2000 }, (_, at) => `get ${at}`),
  )
  expect(readHistory(file)).toHaveLength(1000)
  expect(readHistory(file)[0]).toBe('get 0')
  await rm(directory, { recursive: true })
})
