import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { systemClock } from '@stratakv/core'

// npm run build && npm run bench -w stratakv [-- --quick] [-- --json] [-- --command FILE]
// Measures node startup and shutdown time. Startup is complete when the node prints its addresses. A warm start reuses
// an existing data directory.

const { values: args } = parseArgs({
  options: { quick: { type: 'boolean' }, json: { type: 'boolean' }, command: { type: 'string' } },
})
const warmCount = args.quick === true ? 3 : 20
const clock = systemClock()
const command = args.command ?? join(import.meta.dirname, '..', '..', 'dist', 'main.js')
const directory = await mkdtemp(join(tmpdir(), 'stratakv-start-'))

interface StartupResult {
  readonly readyMs: number
  readonly shutdownMs: number
  /** Resident memory after startup. 0 on systems without /proc. */
  readonly residentMiB: number
}

async function measureStartup(): Promise<StartupResult> {
  const ports = ['--addr', '127.0.0.1:0', '--pd-addr', '127.0.0.1:0', '--status-addr', '']
  const flags = ['server', ...ports, '--log-level', 'error', '--data-dir', join(directory, 'data')]
  const startedAt = clock.now()
  const child = spawn(process.execPath, [command, ...flags], { stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  await once(child.stdout, 'data')
  const readyMs = clock.now() - startedAt
  const status = await readFile(`/proc/${child.pid}/status`, 'utf8').catch(() => '')
  const signalledAt = clock.now()
  child.kill('SIGTERM')
  const [code] = await exited
  if (code !== 0) throw new Error(`the node exited with code ${code}`)
  const residentMiB = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024
  return { readyMs, shutdownMs: clock.now() - signalledAt, residentMiB }
}

function median(values: readonly number[]): number {
  return values.toSorted((left, right) => left - right)[Math.floor(values.length / 2)]!
}

const first = await measureStartup()
const warm: StartupResult[] = []
for (let round = 0; round < warmCount; round++) warm.push(await measureStartup())
await rm(directory, { recursive: true })

const results = [
  ['first-start', first.readyMs, 'ms'],
  ['warm-start', median(warm.map(({ readyMs }) => readyMs)), 'ms'],
  ['warm-start-slowest', Math.max(...warm.map(({ readyMs }) => readyMs)), 'ms'],
  ['clean-stop', median(warm.map(({ shutdownMs }) => shutdownMs)), 'ms'],
  ['idle-resident', median(warm.map(({ residentMiB }) => residentMiB)), 'MiB'],
] as const
const header = {
  cpu: cpus()[0]?.model ?? 'unknown',
  node: process.version,
  inputs: `${warmCount} warm starts`,
  seed: 0,
}
if (args.json === true) {
  console.log(JSON.stringify(header))
  for (const [name, value, unit] of results) {
    console.log(JSON.stringify({ bench: 'start', case: name, impl: 'stratakv', value, unit, better: 'lower' }))
  }
} else {
  console.log(`${header.cpu}, Node ${header.node}, ${header.inputs}`)
  for (const [name, value, unit] of results) console.log(`${name.padEnd(24)}${value.toFixed(0).padStart(8)} ${unit}`)
}
