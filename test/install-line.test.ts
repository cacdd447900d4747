import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const modulePath = join(import.meta.dirname, '..', 'tools', 'packages', 'readme-example.mjs')
const { installLineProblems, readmeExample } = await import(modulePath)

function read(...blocks: [language: string, code: string][]) {
  const directory = mkdtempSync(join(tmpdir(), 'readme-example-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'README.md')
  writeFileSync(path, blocks.map(([language, code]) => `\`\`\`${language}\n${code}\n\`\`\`\n`).join('\nText.\n\n'))
  return readmeExample(path)
}

it('requires an install line before the first example', () => {
  expect(() => read(['js', 'run()'], ['sh', 'npm install a'])).toThrow(/first code block/)
  expect(() => read(['sh', 'npm install a'], ['ts no-run', 'run()'])).toThrow(/example must follow/)
})

it('finds imports that the install line does not name', () => {
  const code =
    "import 'node:fs'\nimport { a } from '@s/a/path'\nimport {\n  b,\n} from '@s/b'\nawait import('c')\nimport 'd'"
  const example = read(['sh', 'npm install @s/a d@1.0.0'], ['js', code])
  expect(installLineProblems('@s/a', example)).toEqual(['the install line lacks @s/b', 'the install line lacks c'])
  expect(installLineProblems('e', example)).toContain('the first example does not import e')
})
