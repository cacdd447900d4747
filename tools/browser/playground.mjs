// Starts `stratakv playground` for tests in a browser, and reads the addresses that it prints.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

const command = fileURLToPath(new URL('../../packages/stratakv/dist/main.js', import.meta.url))

/**
 * @param {readonly string[]} flags further flags of the command
 * @returns {Promise<{ pd: string, stores: { address: string, status: string, processId?: number }[], stop(): Promise<void> }>}
 */
export async function startPlayground(flags) {
  const node = spawn(process.execPath, [command, 'playground', '--base-port', '0', ...flags], { stdio: 'pipe' })
  const ended = new Promise((resolve) => node.once('exit', resolve))
  let output = ''
  let errors = ''
  node.stderr.on('data', (bytes) => {
    errors += bytes
  })
  const isReady = new Promise((resolve) =>
    node.stdout.on('data', (bytes) => {
      output += bytes
      if (output.includes('Ctrl-C')) resolve(true)
    }),
  )
  if (!(await Promise.race([isReady, ended.then(() => false)]))) {
    throw new Error(`the playground has ended: ${errors || output}`)
  }
  const pd = /placement driver\s+(\S+)/.exec(output)?.[1]
  const stores = [...output.matchAll(/^ {2}store \d+\s+(\S+)\s+http:\/\/(\S+)\/metrics(?:.*?process (\d+))?/gm)].map(
    ([, address, status, processId]) => ({ address, status, ...(processId && { processId: Number(processId) }) }),
  )
  return {
    pd,
    stores,
    async stop() {
      node.kill('SIGINT')
      await ended
    },
  }
}
