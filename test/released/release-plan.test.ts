// @module-tag tools
// @module-tag long
// @module-tag low-risk
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const core = '@stratakv/core'
const run = (command: string, ...args: string[]) =>
  execFileSync(command, args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })

interface Manifest {
  readonly name: string
  readonly version: string
  readonly dependencies?: Record<string, string>
}

/** Copies the manifests and applies the pending changesets. The result releases one more, and returns what it has released. */
function afterPendingRelease(): (name: string, type: string) => Map<string, Manifest> {
  const tree = mkdtempSync(join(tmpdir(), 'stratakv-release-plan-'))
  onTestFinished(() => rmSync(tree, { recursive: true }))
  const paths = run('git', 'ls-files', '*package.json').trim().split('\n')
  // Changesets recognizes npm workspaces by the lock file.
  for (const path of [...paths, 'package-lock.json', '.changeset', 'tools/release/changelog.mjs'])
    cpSync(join(root, path), join(tree, path), { recursive: true })

  const script = "import('./tools/release/changesets.mjs').then((module) => module.applyChangesets(process.argv[1]))"
  const apply = () => run(process.execPath, '--eval', script, tree)
  const read = () => paths.map((path): Manifest => JSON.parse(readFileSync(join(tree, path), 'utf8')))
  run(process.execPath, 'tools/run.mjs')
  apply()

  return (name, type) => {
    const before = read()
    writeFileSync(join(tree, '.changeset', 'change.md'), `---\n'${name}': ${type}\n---\n\nA change.\n`)
    apply()
    const released = read().filter(({ version }, index) => version !== before[index]!.version)
    return new Map(released.map((manifest) => [manifest.name, manifest]))
  }
}

it('releases an addition to core alone, and makes a package require it from its next release', () => {
  const release = afterPendingRelease()
  const addition = release(core, 'minor')
  expect([...addition.keys()]).toEqual([core])

  const raft = release('@stratakv/raft', 'patch').get('@stratakv/raft')
  expect(raft?.dependencies?.[core]).toBe(`^${addition.get(core)?.version}`)
})

it('releases the command with a fix of core', () => {
  expect([...afterPendingRelease()(core, 'patch').keys()]).toEqual([core, 'stratakv'])
})

it('brings a breaking release of core into no patch release, and keeps the command below 1.0', () => {
  const released = afterPendingRelease()(core, 'major')
  expect([...released.values()].filter(({ version }) => !version.endsWith('.0'))).toEqual([])
  expect(released.get('stratakv')?.version).toMatch(/^0\./)
})

it.each(['@stratakv/cluster-records', '@stratakv/mvcc'])('releases neither core nor raft with %s', (name) => {
  const released = [...afterPendingRelease()(name, 'minor').keys()]
  expect(released).toContain('@stratakv/server')
  expect(released).not.toContain(core)
  expect(released).not.toContain('@stratakv/raft')
})
