import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const path = join(tmpdir(), `stratakv-signatures-${process.pid}.txt`)

/** The arguments with which a node counts the signatures that it receives. All suites of a run add to one count. */
export function countSignatures(): string[] {
  if (process.env.REACHED_SIGNATURES === undefined) {
    process.env.REACHED_SIGNATURES = path
    writeFileSync(path, '')
    process.once('exit', () => rmSync(path, { force: true }))
  }
  return ['--plugin', fileURLToPath(new URL('signature-plugin.js', import.meta.url))]
}

export function reachedSignatureCount(): number {
  return new Set(readFileSync(process.env.REACHED_SIGNATURES!, 'utf8').match(/\d+/g)).size
}
