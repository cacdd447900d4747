import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const read = (path: string) => readFileSync(join(import.meta.dirname, '..', path), 'utf8')

for (const section of read('docs/upstream-fixes.md').split(/^## /m).slice(1)) {
  const [title, ...lines] = section.split('\n')
  it(`docs/upstream-fixes.md names existing tests or gives a reason: ${title}`, () => {
    const rows = lines.filter((line) => line.startsWith('|')).slice(2)
    expect(rows).not.toEqual([])
    for (const row of rows) {
      const [, upstream, , status, evidence = ''] = row.split('|').map((cell) => cell.trim())
      expect.soft(['fixed', 'already correct', 'not applicable'], upstream).toContain(status)
      expect.soft(evidence, upstream).not.toBe('')
      const tests = [...evidence.matchAll(/`([^`]+\.ts)`: "([^"]+)"/g)]
      if (status !== 'not applicable') expect.soft(tests, upstream).not.toEqual([])
      for (const [, path, name] of tests) expect.soft(read(path!).includes(name!), `${path}: ${name}`).toBe(true)
    }
  })
}
