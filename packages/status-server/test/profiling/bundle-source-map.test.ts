import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { expect, it } from 'vitest'
import { loadBundleSourceMap } from '../../src/profiling/bundle-source-map.ts'

it('maps a bundled function to its source file and line', async () => {
  const { buildLineTable } = await import(new URL('../../../stratakv/line-table.mjs', import.meta.url).href)
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-bundle-'))
  try {
    await writeFile(
      join(directory, 'first.ts'),
      'export interface Gone {\n  a: 1\n}\n\nexport function first(): number {\n  return 1\n}\n',
    )
    await writeFile(
      join(directory, 'main.ts'),
      "import { first } from './first.ts'\n\nclass Second {\n  // Gone too.\n  #field: number = first()\n\n  method(): number {\n    return this.#field\n  }\n}\nconsole.log(new Second().method())\n",
    )
    const file = join(directory, 'out.js')
    const { outputFiles } = await build({
      entryPoints: [join(directory, 'main.ts')],
      outfile: file,
      bundle: true,
      format: 'esm',
      target: 'node20.19',
      sourcemap: 'linked',
      write: false,
    })
    const map = outputFiles.find(({ path }) => path.endsWith('.map'))!
    const code = outputFiles.find(({ path }) => path === file)!.text.split('\n')
    await writeFile(`${file}.lines`, buildLineTable(map.text, 'packages/example'))
    const locate = (await loadBundleSourceMap(file))!
    const lineOf = (text: string) => code.findIndex((line) => line.includes(text)) + 1
    expect(locate({ name: 'first', file, line: lineOf('function first') })).toEqual({
      name: 'first',
      file: 'packages/example/first.ts',
      line: 5,
    })
    expect(locate({ name: 'method', file, line: lineOf('method() {') })).toMatchObject({ line: 7 })
    const other = { name: 'read', file: 'node:fs', line: 3 }
    expect(locate(other)).toBe(other)
    expect(await loadBundleSourceMap(join(directory, 'main.ts'))).toBeUndefined()
  } finally {
    await rm(directory, { recursive: true })
  }
})
