import { spawnSync } from 'node:child_process'
import {
  appendFileSync,
  cpSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const root = join(import.meta.dirname, '..')
const { checkGenerated, generatedPackages } = (await import(join(root, 'scripts/generated-sources.mjs'))) as {
  checkGenerated(name: string, root?: string): void
  generatedPackages: Record<string, { directory: string; paths: string[] }>
}
const names = Object.keys(generatedPackages)

/** Copies the files that the check of a package reads. */
function copyOf(name: string) {
  const copy = mkdtempSync(join(tmpdir(), 'stratakv-generated-'))
  onTestFinished(() => rmSync(copy, { recursive: true }))
  const { directory, paths } = generatedPackages[name]!
  for (const path of [...paths, 'generated.sha256', 'package.json'])
    cpSync(join(root, directory, path), join(copy, directory, path), { recursive: true })
  return { copy, pathOf: (file: string) => join(copy, directory, file), check: () => checkGenerated(name, copy) }
}

it.each(names)('the generated code of %s is up to date', (name) => {
  checkGenerated(name)
})

it.each([
  ['@stratakv/wasm', 'assembly/crc32.ts'],
  ['@stratakv/wasm', '../tools/wasm-kernels.mjs'],
  ['@stratakv/wasm', 'src/gen/lz4.ts'],
  ['@stratakv/proto', 'proto/kvrpcpb.proto'],
  ['@stratakv/proto', 'proto/added.proto'],
  ['@stratakv/proto', 'codegen/names.ts'],
])('%s is out of date after an edit of %s', (name, file) => {
  const { pathOf, check } = copyOf(name)
  appendFileSync(pathOf(file), '// edited\n')
  expect(check).toThrow(`(changed: ${file}): run \`npm run generate\``)
})

it('notices a removed file', () => {
  const { pathOf, check } = copyOf('@stratakv/wasm')
  rmSync(pathOf('assembly/lz4.ts'))
  expect(check).toThrow('(changed: assembly/lz4.ts)')
})

it('accepts CRLF line endings and the files of editors', () => {
  const { pathOf, check } = copyOf('@stratakv/wasm')
  for (const path of ['assembly/lz4.ts', 'generated.sha256'].map(pathOf))
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll(/\r?\n/g, '\r\n'))
  writeFileSync(pathOf('assembly/.#lz4.ts'), '')
  expect(check).not.toThrow()
})

it.each(names)('the build of %s fails while it is out of date', { tags: 'slow' }, (name) => {
  const { copy, pathOf } = copyOf(name)
  cpSync(join(root, 'scripts'), join(copy, 'scripts'), { recursive: true })
  symlinkSync(realpathSync(join(root, 'node_modules')), join(copy, 'node_modules'), 'junction')
  writeFileSync(pathOf('src/gen/added.ts'), '')
  const [, ...args] = JSON.parse(readFileSync(pathOf('package.json'), 'utf8')).scripts.build.split(' ')
  const result = spawnSync(process.execPath, args, { cwd: pathOf('.'), encoding: 'utf8' })
  expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining('(changed: src/gen/added.ts)') })
})

it("a generator outside its package invalidates Turborepo's cache", () => {
  for (const { directory, paths } of Object.values(generatedPackages)) {
    for (const path of paths.filter((each) => each.startsWith('..'))) {
      const { tasks } = JSON.parse(readFileSync(join(root, directory, 'turbo.json'), 'utf8'))
      expect(tasks.build.inputs).toContain(`$TURBO_ROOT$/${join(directory, path).replaceAll('\\', '/')}`)
    }
  }
})
