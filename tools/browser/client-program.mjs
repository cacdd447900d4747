// Runs programs that use the TypeScript client from its sources, for the browser scenarios, which are plain
// JavaScript.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const loader = fileURLToPath(new URL('../../test/run-typescript.mjs', import.meta.url))

/**
 * Starts a program of this directory. It prints one line of JSON when it is ready, and ends when its input does.
 *
 * @param {string} name such as `locked-keys.mjs`
 * @param {string} pd address of PD
 * @param {...string} args further arguments of the program
 * @returns {Promise<{ output: any, end(): Promise<void> }>}
 */
export async function startProgram(name, pd, ...args) {
  const path = fileURLToPath(new URL(name, import.meta.url))
  const child = spawn(process.execPath, ['--conditions=stratakv-source', '--import', loader, path, pd, ...args], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = new Promise((resolve) => child.once('exit', resolve))
  let output = ''
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    output += chunk
    if (output.includes('\n')) break
  }
  if (!output.includes('\n')) throw new Error(`${name} exited with ${await ended}`)
  return {
    output: JSON.parse(output),
    async end() {
      child.stdin.end()
      await ended
    },
  }
}

/** Called by the program: prints `output` as JSON, and resolves when the program should exit. */
export async function reportAndWait(output) {
  process.stdout.write(`${JSON.stringify(output)}\n`)
  for await (const _ of process.stdin);
}
