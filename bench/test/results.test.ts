// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { benches } from '../src/registry.ts'

const directory = join(import.meta.dirname, '..', 'results')
const names = benches.map(({ name }) => name)

it('has one results file for each benchmark, and no other', () => {
  expect(readdirSync(directory).sort()).toEqual(names.map((name) => `${name}.jsonl`).sort())
})

it.each(names)('each recorded run of %s names a commit, and is neither dirty nor quick', (name) => {
  const text = readFileSync(join(directory, `${name}.jsonl`), 'utf8').trim()
  const lines = text.split('\n').map((line): object => JSON.parse(line))
  const headers = lines.filter((line, index) => index === 0 || !('case' in line))

  for (const header of headers) {
    expect(header).toMatchObject({
      bench: name,
      commit: expect.stringMatching(/^[0-9a-f]{8,}$/),
      date: expect.stringMatching(/^\d{4}-\d\d-\d\d$/),
      quick: false,
    })
  }
})
