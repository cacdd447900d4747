import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { examplesIn } from './markdown-examples.ts'

const root = join(import.meta.dirname, '..')
const read = (...path: string[]) => readFileSync(join(root, ...path), 'utf8')
const guide = ['compose', 'parts', 'modules', 'interceptors', 'schedulers']
  .map((name) => read('docs/guides', `${name}.md`))
  .join('')
const unwrap = (code: string) => code.replaceAll(/\*\/|^ *(\/\/|\*(?!\/))|,(?=\s*[)}\]])|[\s;]/gm, '')

describe.each(['sqlite-cluster', 'prefer-zone', 'tenant-rate-limit', 'audit-log'])('the example %s', (name) => {
  const sources = join('examples', name, 'src')

  it('is shown in a guide, with only its lines wrapped differently', () => {
    expect(examplesIn(guide).map(unwrap)).toContain(unwrap(read(sources, `${name}.ts`)))
  })
})

it('the guides list every part and interceptor', () => {
  const members = (file: string, type: string) => {
    const [body] = new RegExp(`^export interface ${type} [^]*?^\\}`, 'm').exec(read('packages/server/src', file))!
    return [...body.matchAll(/^ {2}readonly (\w+)\?:/gm)].map(([, name]) => name)
  }
  const names = [...members('parts/parts.ts', 'Parts'), ...members('contracts/module.ts', 'Interceptors')]
  expect(names).toEqual(expect.arrayContaining(['engine', 'command']))
  for (const name of names) expect(guide).toMatch(new RegExp(`^\\| [^|]*\`${name}\``, 'm'))
})

it.each(['compose', 'embed'])('the guide %s lists every module of the CLI', (page) => {
  const names = [...read('packages/stratakv/src/node-modules.ts').matchAll(/^ {4}(\w+)\(\w*\),$/gm)].map(
    ([, name]) => name,
  )
  expect(names).toContain('keyspaceControl')
  for (const name of names) expect(read('docs/guides', `${page}.md`)).toContain(`| \`${name}()\``)
})
