// The child processes of a rehearsal. Each leads a process group, so that it can be stopped with everything that npx or sh has started.
import { spawn } from 'node:child_process'
import { once } from 'node:events'

/** Only catches hangs. */
const timeoutMs = 15 * 60_000
const running = new Set()

function launch(command, args, options) {
  const child = spawn(command, args, { ...options, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  const handle = {
    output: '',
    wasStopped: false,
    streams: [child.stdout, child.stderr],
    closed: once(child, 'close').finally(() => running.delete(handle)),
    async stop(signal = 'SIGKILL') {
      handle.wasStopped = true
      try {
        process.kill(-child.pid, signal)
      } catch (error) {
        if (error.code !== 'ESRCH') throw error
      }
      await handle.closed
    },
    failure: (what) => new Error(`${[command, ...args].join(' ')} ${what}:\n${handle.output.trim().slice(-6000)}`),
  }
  for (const stream of handle.streams)
    stream.on('data', (chunk) => (handle.output = (handle.output + chunk).slice(-100_000)))
  running.add(handle)
  return handle
}

/** Runs a command, and returns the end of its stdout and stderr. @throws with that output, if the command fails or hangs */
export async function run(command, args, options) {
  const handle = launch(command, args, options)
  const timer = setTimeout(handle.stop, options.timeoutMs ?? timeoutMs)
  const [status] = await handle.closed.finally(() => clearTimeout(timer))
  if (handle.wasStopped) throw handle.failure('timed out, or left a process running')
  if (status !== 0) throw handle.failure(`exited with status ${status}`)
  return handle.output
}

/** Starts a server, and resolves to `{ output, stop(signal) }` once its output matches `ready`. */
export async function start(command, args, options, ready) {
  const handle = launch(command, args, options)
  const timer = setTimeout(handle.stop, timeoutMs)
  await new Promise((resolve, reject) => {
    for (const stream of handle.streams) stream.on('data', () => ready.test(handle.output) && resolve())
    handle.closed.then(() => reject(handle.failure('exited before it was ready')), reject)
  }).finally(() => clearTimeout(timer))
  return handle
}

export const stopAll = () => Promise.all([...running].map((handle) => handle.stop()))
