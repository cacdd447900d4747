import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { pdRoutes } from '../src/service/http.ts'
import { sampleDriver } from './sample-driver.ts'

const pagePath = fileURLToPath(new URL('../../../docs/compat.md', import.meta.url))
const heading = '### PD paths\n\n'

// `vitest -u` regenerates the table.
it('docs/compat.md lists every HTTP path with its methods', async () => {
  const { pd } = await sampleDriver()
  const methods = new Map<string, string[]>()
  for (const route of pdRoutes(pd)) {
    const path = route.path.replace(/:(\w+)/g, '{$1}')
    methods.set(path, [...(methods.get(path) ?? []), route.method])
  }
  await pd.close()
  const rows = [...methods].sort(([left], [right]) => (left < right ? -1 : 1))
  const page = readFileSync(pagePath, 'utf8')
  const start = page.indexOf(heading) + heading.length
  expect(start).toBeGreaterThan(heading.length)
  const end = page.indexOf('\n\n', start)
  const table = tableOf([
    ['Path', 'Port', 'Methods'],
    ...rows.map(([path, names]) => [`\`${path}\``, 'pd', names.sort().join(', ')]),
  ])
  await expect(page.slice(0, start) + table + page.slice(end)).toMatchFileSnapshot(pagePath)
})

/** A table whose columns are as wide as their widest cell. The first row is the header. */
function tableOf(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)))
  const line = (row: readonly string[]) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |`
  const rule = `| ${widths.map((width) => '-'.repeat(width)).join(' | ')} |`
  return [line(rows[0]!), rule, ...rows.slice(1).map(line)].join('\n')
}
