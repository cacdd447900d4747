// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseScenarioFile } from '@stratakv/testkit/internal'
import { describe, expect, it } from 'vitest'
import { openHttpSession } from './http-session.ts'

const directory = fileURLToPath(new URL('./testdata/http/', import.meta.url))

describe('HTTP sessions', () => {
  for (const name of readdirSync(directory).filter((file) => file.endsWith('.txt'))) {
    it(name, async () => {
      const written = readFileSync(directory + name, 'utf8')
      const session = await openHttpSession()
      const outputs: string[] = []
      for (const command of parseScenarioFile(written)) {
        outputs.push(await session.run(command).catch((error) => `${command.name} failed: ${error.message}`))
      }
      await session.close()
      await expect(withOutputs(written, outputs)).toMatchFileSnapshot(directory + name)
    })
  }
})

/** The file's text with other outputs. Comments and commands stay as they are. */
function withOutputs(text: string, outputs: readonly string[]): string {
  const lines = text.split('\n')
  const commands = parseScenarioFile(text)
  let written = ''
  let at = 0
  for (const [index, { line }] of commands.entries()) {
    const rule = lines.indexOf('----', line - 1)
    written += lines
      .slice(at, rule + 1)
      .map((row) => `${row}\n`)
      .join('')
    const output = outputs[index]!.trimEnd()
    if (output !== '') written += `${output}\n`
    const blank = lines.findIndex((row, place) => place > rule && row.trim() === '')
    at = blank < 0 ? lines.length : blank
  }
  return `${(written + lines.slice(at).join('\n')).trimEnd()}\n`
}
