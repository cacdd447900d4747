// @module-tag tools
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryDirectory } from '../../packages/server/test/support/embedded.ts'

const root = join(import.meta.dirname, '..', '..')
const { readPublished } = await import(join(root, 'tools/release/workspace.mjs'))

/** Versions a copy of the manifests with one patch, and returns the names of the packages that this releases. */
async function releasePatch(name: string) {
  const copy = temporaryDirectory()
  const patterns = [
    '*package.json',
    '.changeset/config.json',
    'tools/*.mjs',
    'scripts',
    '*package-lock.json',
    '*/runtime/version.ts',
  ]
  const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard', ...patterns], {
    cwd: root,
    encoding: 'utf8',
  })
  for (const path of files.trim().split('\n')) cpSync(join(root, path), join(copy, path))
  symlinkSync(join(root, 'tools/node_modules'), join(copy, 'tools/node_modules'))
  // A newer lock file would make tools/run.mjs install the tools again.
  utimesSync(join(copy, 'tools/package-lock.json'), 0, 0)
  // npm only updates the lock file and the manifests of the native binaries. The rehearsal runs the real one.
  mkdirSync(join(copy, 'bin'))
  writeFileSync(join(copy, 'bin/npm'), '#!/bin/sh\n', { mode: 0o755 })
  writeFileSync(join(copy, '.changeset/fix.md'), `---\n'@stratakv/${name}': patch\n---\n\nA fix.\n`)
  const env = { ...process.env, PATH: `${copy}/bin:${process.env.PATH}` }
  execFileSync(process.execPath, ['tools/release/version.mjs'], { cwd: copy, env })
  const before = await readPublished()
  const after: { manifest: { name: string; version: string } }[] = await readPublished(copy)
  const released = after.filter(({ manifest }, index) => manifest.version !== before[index].manifest.version)
  return { copy, names: released.map(({ manifest }) => manifest.name.replace('@stratakv/', '')) }
}

it.each([
  ['file-io-native', ['file-io-native', 'stratakv']],
  ['testkit', ['testkit']],
  ['flow-control', ['flow-control', 'stratakv']],
  ['raftstore', ['admin', 'raftstore', 'server', 'status-server', 'stratakv', 'tikv-service']],
])('a patch of %s releases it, and what bundles or pins it', async (name, expected) => {
  const { copy, names } = await releasePatch(name)
  expect(names).toEqual(expected)
  if (names.includes('stratakv'))
    expect(readFileSync(join(copy, 'packages/stratakv/CHANGELOG.md'), 'utf8')).toContain(`${name}\`: A fix.`)
})
