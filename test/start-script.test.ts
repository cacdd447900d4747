import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

it('loads the CLI from a path that is not a valid URL, like every path on Windows', () => {
  const clone = mkdtempSync(join(tmpdir(), 'stratakv #ü%-'))
  onTestFinished(() => rmSync(clone, { recursive: true }))
  const [script, cli] = [join(clone, 'scripts/stratakv.mjs'), join(clone, 'packages/stratakv')]
  const main = join(cli, 'main.mjs')
  cpSync(join(import.meta.dirname, '../scripts/stratakv.mjs'), script)
  mkdirSync(cli, { recursive: true })
  writeFileSync(main, "console.log('loaded')")
  writeFileSync(join(cli, 'bundle.mjs'), `export const bundleCli = () => ${JSON.stringify(main)}`)
  expect(String(execFileSync(process.execPath, [script]))).toBe('loaded\n')
})
