// Runs programs that use the TypeScript client from its sources, for the browser scenarios, which are plain
// JavaScript.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const loader = fileURLToPath(new URL('../../test/run-typescript.mjs', import.meta.url))

/**
 * Starts a program of this directory. It prints one line of JSON when it is ready, and ends when its input does.
 *
 * @param {string} name such as `locked-keys.mjs`
 * @param {string} pd address of the placement driver
 * @returns {Promise<{ said: any, end(): Promise<void> }>}
 */
export async function startProgram(name, pd) {
  const path = fileURLToPath(new URL(name, import.meta.url))
  const child = spawn(process.execPath, ['--conditions=stratakv-source', '--import', loader, path, pd], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = new Promise((resolve) => child.once('exit', resolve))
  let said = ''
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    said += chunk
    if (said.includes('\n')) break
  }
  if (!said.includes('\n')) throw new Error(`${name} exited with ${await ended}`)
  return {
    said: JSON.parse(said),
    async end() {
      child.stdin.end()
      await ended
    },
  }
}

/** Called by the program: prints `output` as JSON, and resolves when the program should exit. */
export async function untilEnd(said) {
  process.stdout.write(`${JSON.stringify(said)}\n`)
  for await (const _ of process.stdin);
}
