// Releases a copy of the working tree with the scripts that the release workflow runs, and checks what the registry has received.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, readFile, symlink, utimes, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import semver from 'semver'
import { run } from './processes.mjs'
import { dependencyFields, isOurs, readPlatformPackages, readPublished, root } from './workspace.mjs'

const native = join('packages', 'file-io-native')

function listFiles(...flags) {
  const options = { cwd: root, encoding: 'utf8', maxBuffer: 64 << 20 }
  return execFileSync('git', ['ls-files', '-z', '--exclude-standard', ...flags], options)
    .split('\0')
    .slice(0, -1)
}

/** Copies the working tree, with its uncommitted changes and installed dependencies but without build output, into a new repository. */
export async function copyWorkingTree(tree, env) {
  const files = listFiles('--cached', '--others').filter((file) => existsSync(join(root, file)))
  for (const file of files) await cp(join(root, file), join(tree, file), { verbatimSymlinks: true })
  const git = (...args) => run('git', args, { cwd: tree, env })
  await git('init', '--initial-branch=main')
  await git('config', 'user.name', 'rehearsal')
  await git('config', 'user.email', 'rehearsal@localhost')
  await git('add', '--force', '.')
  await git('commit', '--quiet', '--message=rehearsal')
  for (const path of listFiles('--others', '--ignored', '--directory')) {
    // The links to the workspaces are relative, so their copies point into the copied tree.
    if (basename(path) === 'node_modules' && path !== 'tools/node_modules/' && existsSync(join(tree, path, '..')))
      await run('cp', ['-a', join(root, path), join(tree, path)], {})
  }
  await symlink(join(root, 'tools', 'node_modules'), join(tree, 'tools', 'node_modules'))
  // A newer lock file would make tools/run.mjs install the tools again.
  await utimes(join(tree, 'tools', 'package-lock.json'), 0, 0)
}

/**
 * Provides what the prebuilds workflow does. Only this machine's binary is real: the other platforms get a placeholder, so that their
 * packages are published too and npm has to choose between them.
 */
export async function providePrebuilds(tree) {
  await run('npm', ['run', 'build:native', '--workspace', native], { cwd: root })
  const artifacts = join(tree, native, 'artifacts')
  await mkdir(artifacts)
  for (const { manifest } of await readPlatformPackages(tree)) {
    const isHost = manifest.os.includes(process.platform) && manifest.cpu.includes(process.arch)
    const path = join(artifacts, manifest.main)
    await (isHost ? cp(join(root, native, manifest.main), path) : writeFile(path, 'not built in a rehearsal\n'))
  }
}

/** Checks the versions and ranges in the registry, and the changelogs. @returns the published packages, by name */
export async function checkPublished(tree, registryUrl) {
  const [packages, platforms] = [await readPublished(tree), await readPlatformPackages(tree)]
  const before = new Map((await readPublished()).map(({ manifest }) => [manifest.name, manifest]))
  const published = new Map()
  for (const { manifest } of [...packages, ...platforms]) {
    const response = await fetch(new URL(manifest.name, registryUrl))
    assert(response.ok, `${manifest.name} was not published`)
    const { versions } = await response.json()
    assert.deepEqual(Object.keys(versions), [manifest.version], `the versions of ${manifest.name}`)
    published.set(manifest.name, versions[manifest.version])
  }
  const nativeManifest = published.get('@stratakv/file-io-native')
  const binaries = Object.fromEntries(platforms.map(({ manifest }) => [manifest.name, nativeManifest.version]))
  assert.deepEqual(nativeManifest.optionalDependencies, binaries, 'the platform packages of file-io-native')
  for (const { manifest } of platforms) assert.equal(manifest.version, nativeManifest.version, manifest.name)

  for (const { directory, manifest } of packages) {
    const { name, version } = manifest
    const changelog = await readFile(join(directory, 'CHANGELOG.md'), 'utf8')
    assert(changelog.includes(`\n## ${version}\n\n###`), `the changelog of ${name} does not describe ${version}`)
    for (const field of dependencyFields) {
      const ranges = published.get(name)[field] ?? {}
      const names = Object.keys(ranges).filter((each) => !(each in binaries))
      assert.deepEqual(names, Object.keys(before.get(name)[field] ?? {}), `the ${field} of ${name} have changed`)
      for (const each of names.filter(isOurs)) {
        const { version: current } = published.get(each)
        const isRight = before.get(each).internal
          ? ranges[each] === current
          : ranges[each].startsWith('^') && semver.satisfies(current, ranges[each])
        assert(isRight, `${name} has ${each}@${ranges[each]} in its ${field}, but the published version is ${current}`)
      }
    }
    assert.deepEqual(published.get(name).peerDependenciesMeta, before.get(name).peerDependenciesMeta, name)
  }
  return published
}
