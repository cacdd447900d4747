import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { describeCommit } from '../src/commit.ts'

function createRepository() {
  const root = mkdtempSync(join(tmpdir(), 'stratakv-commit-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const settings = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap((each) => [
    '-c',
    each,
  ])
  const git = (...args: string[]) => execFileSync('git', [...settings, ...args], { cwd: root, encoding: 'utf8' })
  git('init', '--quiet')
  return { root, git }
}

it.each([
  ['committed.ts', '-dirty'],
  ['bench/src/untracked.ts', '-dirty'],
  ['bench/results/kv.jsonl', ''],
  ['docs/flow-control.svg', ''],
])('after a write to %s, the commit has the suffix "%s"', async (path, suffix) => {
  const { root, git } = createRepository()
  writeFileSync(join(root, 'committed.ts'), '')
  git('add', '.')
  git('commit', '--quiet', '--message', 'first')

  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), 'changed')

  expect(await describeCommit(root)).toBe(git('rev-parse', 'HEAD').slice(0, 8) + suffix)
})

it('reports an unknown commit if there is none', async () => {
  expect(await describeCommit(createRepository().root)).toBe('unknown')
})
