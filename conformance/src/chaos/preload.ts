/*
 * Loaded into each node with `node --import`, so that faults need neither root nor hooks in the server. It shifts
 * the wall clock, and routes connections to other nodes through the proxies of `network.ts`.
 */
import { readFileSync, watchFile } from 'node:fs'
import { createRequire, syncBuiltinESMExports } from 'node:module'
import type { TcpNetConnectOpts } from 'node:net'
import { createInterface } from 'node:readline'
import { isMainThread } from 'node:worker_threads'

if (isMainThread) {
  const realNow = Date.now
  let offsetMs = Number(process.env.CHAOS_CLOCK_OFFSET_MS)
  Date.now = () => realNow() + offsetMs
  const isStore = process.argv.includes('--supervised')
  if (isStore) {
    // The standard input of a store process belongs to its supervisor.
    const readOffset = () => {
      offsetMs = Number(readFileSync(process.env.CHAOS_CLOCK_FILE!, 'utf8'))
    }
    readOffset()
    watchFile(process.env.CHAOS_CLOCK_FILE!, { interval: 50, persistent: false }, readOffset)
  } else {
    createInterface({ input: process.stdin })
      .on('line', (line) => {
        offsetMs = Number(line)
        console.log(`chaos: clock offset ${offsetMs}`)
      })
      // Standard input closes if the runner was killed before it could stop this node.
      .on('close', () => process.kill(process.pid, 'SIGKILL'))
    process.stdin.unref()
  }

  const routes = JSON.parse(process.env[isStore ? 'CHAOS_STORE_ROUTES' : 'CHAOS_ROUTES']!) as Record<number, number>
  for (const module of ['node:net', 'node:tls'].map(createRequire(import.meta.url))) {
    const { connect } = module
    module.connect = (options: TcpNetConnectOpts, ...rest: unknown[]) =>
      connect(options.port in routes ? { ...options, port: routes[options.port] } : options, ...rest)
  }
  syncBuiltinESMExports()
}
