import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { describe, expect, it } from 'vitest'
import { importCycles, relativeImports } from './import-cycles.ts'
import { tableRows } from './markdown-table.ts'

const root = join(import.meta.dirname, '..')

/** The package map is a page: which package may import which (core is implied). A change there is a change of design. */
const page = readFileSync(join(root, 'docs', 'architecture.md'), 'utf8')
const mapRows = tableRows(page, '## Packages')
const mayImport: Record<string, readonly string[]> = Object.fromEntries(
  mapRows.map(([, name, , list]) => [name, list!.split(', ').filter(Boolean)]),
)
const layerOf = new Map(mapRows.map(([layer, name]) => [name!, Number(layer)]))

/** gRPC services and their interceptors, and packages whose stored format is protobuf. */
const mayImportProto = [
  'access-control/src',
  'admin/src/doctor/region-probe.ts',
  'admin/src/maintenance/delete-keyspace.ts',
  'client/src',
  'coprocessor/src',
  'fault-injection/src',
  'grpc/src',
  'keyspace-control/src',
  'pd-server/src/service',
  'raft/src/wire',
  'raftstore/src/state-records.ts',
  'raftstore/src/wire',
  'server/src/contracts',
  'server/src/modules',
  'server/src/store/custom-commands.ts',
  'stratakv/src/access-cluster.ts',
  'tikv-service/src',
  'proto',
]

interface Manifest {
  name: string
  private?: boolean
  license: string
  engines: { node: string }
  dependencies?: Record<string, string>
  devDependencies?: Record<string, string>
  /** Imported only dynamically, by code that works without them. */
  optionalDependencies?: Record<string, string>
  /** Installed by the user who needs the subpath or the feature that imports them. */
  peerDependencies?: Record<string, string>
}

/** What is installed with a package, or is in it: the command is published as one file that holds what it imports. */
const broughtBy = ({ name, dependencies, devDependencies, peerDependencies }: Manifest) =>
  name === 'stratakv' ? { ...dependencies, ...devDependencies } : { ...dependencies, ...peerDependencies }

/** Within a layer, a dependency is allowed in one direction only. */
function isWithin(lower: string, upper: string): boolean {
  return layerOf.get(lower) === layerOf.get(upper) && !mayImport[lower]?.includes(upper)
}

const directoryOf = (name: string) => (name === 'wasm' ? join(root, 'wasm') : join(root, 'packages', name))
const manifestOf = (name: string): Manifest => JSON.parse(readFileSync(join(directoryOf(name), 'package.json'), 'utf8'))
const npmName = (name: string) => (name === 'stratakv' ? name : `@stratakv/${name}`)

function sourcesBelow(directory: string): string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return sourcesBelow(path)
    return /\.ts$/.test(entry.name) ? [path] : []
  })
}

/** `@stratakv/core` of `@stratakv/core/compliance`. */
function packageOf(specifier: string): string {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/')
}

/** Each is a separate package, written as a third party would. */
// `frameworks` is no workspace, so that a clone need not install Next.js. tools/applications runs it.
const examples = readdirSync(join(root, 'examples'), { withFileTypes: true })
  .filter(({ name }) => name !== 'frameworks')
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name)

const workspaces = [
  ...Object.keys(mayImport).map(directoryOf),
  ...examples.map((name) => join(root, 'examples', name)),
  ...['bench', 'conformance', 'fuzz', 'sim'].map((name) => join(root, name)),
]

describe('package map', () => {
  it('has a directory for every package, and a package for every directory', () => {
    const directories = [...readdirSync(join(root, 'packages')), 'wasm'].sort()
    expect(directories).toEqual(Object.keys(mayImport).sort())
  })

  it('has only downward dependencies', () => {
    for (const [name, allowed] of Object.entries(mayImport)) {
      for (const lower of allowed) {
        expect(layerOf.has(lower), `${name} may import ${lower}, which is not on the map`).toBe(true)
        const isDownward = layerOf.get(lower)! < layerOf.get(name)! || isWithin(lower, name)
        expect(isDownward, `${name} -> ${lower}`).toBe(true)
      }
    }
  })

  for (const [name, allowed] of Object.entries(mayImport)) {
    it(`${name} depends only on lower layers`, () => {
      const manifest = manifestOf(name)
      expect(manifest.name).toBe(npmName(name))
      expect(manifest.license).toBe('Apache-2.0')
      expect(manifest.engines.node).toBe('>=26')
      expect(existsSync(join(directoryOf(name), 'README.md')), 'README.md').toBe(true)
      expect(readFileSync(join(directoryOf(name), 'LICENSE'), 'utf8')).toBe(readFileSync(join(root, 'LICENSE'), 'utf8'))
      const all = { ...manifest.dependencies, ...manifest.optionalDependencies, ...manifest.peerDependencies }
      const own = Object.keys(all).filter((dependency) => dependency.startsWith('@stratakv/'))
      for (const dependency of own) expect(['@stratakv/core', ...allowed.map(npmName)]).toContain(dependency)
    })

    it(`${name} imports only what its manifest names, and only dynamically what may be missing`, () => {
      const declared = Object.keys(broughtBy(manifestOf(name)))
      // It imports only types from there, which no entry point exposes. The binaries are its dependencies.
      if (name === 'rocksdb-engine') declared.push('@harperfast/rocksdb-js')
      const optional = Object.keys(manifestOf(name).optionalDependencies ?? {})
      for (const path of sourcesBelow(join(directoryOf(name), 'src'))) {
        // The examples in doc comments have imports of their own.
        const source = readFileSync(path, 'utf8').replaceAll(/^ *\* .*/gm, '')
        for (const [, specifier] of source.matchAll(/^(?:import|export)[^'"]*from '([^'.][^']*)'/gm)) {
          if (specifier!.startsWith('node:')) continue
          expect(declared, `${path} imports ${specifier}`).toContain(packageOf(specifier!))
        }
        for (const [, specifier] of source.matchAll(/\bimport\('([^'.][^']*)'\)/g)) {
          if (specifier!.startsWith('node:')) continue
          const either = [...declared, ...optional]
          expect(either, `${path} imports ${specifier}`).toContain(packageOf(specifier!))
        }
      }
    })
  }

  for (const name of examples) {
    it(`the example ${name} is private and uses only published entry points`, () => {
      const directory = join(root, 'examples', name)
      const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
      expect(manifest.name).toBe(`@stratakv-examples/${name}`)
      expect(manifest.private).toBe(true)
      expect(existsSync(join(directory, 'README.md')), 'README.md').toBe(true)
      const declared = [
        ...Object.keys({ ...manifest.dependencies, ...manifest.devDependencies }),
        manifest.name,
        'vitest',
      ]
      // An example of a test is nothing but a test.
      const parts = ['src', 'test'].map((part) => join(directory, part)).filter((part) => existsSync(part))
      for (const path of parts.flatMap(sourcesBelow)) {
        for (const [, specifier] of readFileSync(path, 'utf8').matchAll(/^(?:import|export)[^'"]*from '([^']+)'/gm)) {
          if (specifier!.startsWith('node:')) continue
          if (specifier!.startsWith('.')) {
            const target = join(path, '..', specifier!)
            expect(target.startsWith(`${directory}/`), `${path} imports ${specifier}`).toBe(true)
          } else {
            expect(declared, `${path} imports ${specifier}`).toContain(packageOf(specifier!))
            expect(specifier, path).not.toMatch(/^@stratakv\/.*\/(src|dist)\b/)
          }
        }
      }
    })
  }

  it("has only downward imports between the server's directories", () => {
    const sources = join(directoryOf('server'), 'src')
    const order = tableRows(page, '## Assembling a node').map(([name]) => name!)
    const entryPoints = ['index.ts', 'internal.ts']
    expect(readdirSync(sources).sort()).toEqual([...order, ...entryPoints].sort())

    const rankOf = (path: string) => [...order, ...entryPoints].indexOf(relative(sources, path).split(sep)[0]!)
    const upward = sourcesBelow(sources).flatMap((path) =>
      relativeImports(path)
        .filter((imported) => rankOf(imported) > rankOf(path))
        .map((imported) => `${relative(sources, path)} -> ${relative(sources, imported)}`),
    )
    expect(upward).toEqual([])
  })

  it('has no import cycles', () => {
    const sources = workspaces
      .flatMap((directory) => ['src', 'compliance'].map((part) => join(directory, part)))
      .filter((directory) => existsSync(directory))
      .flatMap(sourcesBelow)
    const cycles = importCycles(sources, relativeImports)
    expect(cycles.map((cycle) => cycle.map((path) => relative(root, path)).join(' -> '))).toEqual([])
  })

  it('has no dependency cycles between workspaces, even through devDependencies', () => {
    const manifests = workspaces.map(
      (directory): Manifest => JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')),
    )
    const dependenciesOf = new Map(
      manifests.map(({ name, dependencies, devDependencies, optionalDependencies }) => [
        name,
        Object.keys({ ...dependencies, ...devDependencies, ...optionalDependencies }),
      ]),
    )
    const cycles = importCycles([...dependenciesOf.keys()], (name) => dependenciesOf.get(name) ?? [])
    expect(cycles.map((cycle) => cycle.join(' -> '))).toEqual([])
  })

  it('detects import cycles', () => {
    const imports: Record<string, string[]> = { a: ['b'], b: ['c', 'd'], c: ['b'], d: [] }
    expect(importCycles(Object.keys(imports), (path) => imports[path]!)).toEqual([['b', 'c', 'b']])
  })

  it('lets only services and stored formats import protobuf', () => {
    for (const name of Object.keys(mayImport)) {
      for (const path of sourcesBelow(join(directoryOf(name), 'src'))) {
        if (!/from '@stratakv\/proto/.test(readFileSync(path, 'utf8'))) continue
        const place = path.slice(join(root, 'packages').length + 1)
        expect(
          mayImportProto.some((allowed) => place.startsWith(allowed)),
          `${place} imports protobuf messages`,
        ).toBe(true)
      }
    }
  })
})
