import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Request } from '@stratakv/proto/coprocessor'
import { CommitRequest, Mutation, PrewriteRequest } from '@stratakv/proto/kvrpcpb'
import type { Pair } from '../../../packages/coprocessor/test/support/recording.ts'
import { RpcClient, tikvMethods } from '../../../packages/server/test/support/rpc-client.ts'
import { findRoute } from '../../../packages/server/test/support/test-node.ts'

/** Runs in the store. Whenever its event loop gets to a timer, it reports the CPU time of that thread. */
const heartbeat = `import { readFileSync } from 'node:fs'
process.on('disconnect', () => process.exit())
if (process.send) setInterval(() => process.send(readFileSync('/proc/self/schedstat', 'utf8')), 4)`
const cpuMsOf = (schedstat: string) => Number.parseInt(schedstat, 10) / 1e6
const config = `[storage]
engine = "memory"
api-version = 1
enable-ttl = false
`
/** A store that is blocked for this long is killed. */
const hangMs = 5000

/** Starts `stratakv server` with these rows, on the three ports from `port` on. Needs Linux. */
export async function startMeasuredStore(command: string, port: number, tables: readonly (readonly Pair[])[]) {
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-fuzz-'))
  await writeFile(join(directory, 'config.toml'), config)
  const address = (offset: number) => `127.0.0.1:${port + offset}`
  const ports = ['--addr', '--pd-addr', '--status-addr'].flatMap((flag, offset) => [flag, address(offset)])
  const args = [
    '--import',
    `data:text/javascript,${encodeURIComponent(heartbeat)}`,
    command,
    'server',
    '--config',
    'config.toml',
    ...ports,
  ]
  const child = spawn(process.execPath, args, { cwd: directory, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] })
  // Otherwise Node would keep the heartbeats of the start for the first listener.
  child.on('message', () => {})
  const exited = once(child, 'exit')
  await new Promise<void>((resolve, reject) => {
    let output = ''
    const read = (text: Buffer) => {
      output = (output + text).slice(-10_000)
      if (output.includes('Press Ctrl-C')) resolve()
    }
    for (const stream of [child.stdout!, child.stderr!]) stream.on('data', read)
    void exited.then(() => reject(new Error(`the store did not start: ${output}`)))
  })

  const store = new RpcClient(address(0))
  using pd = new RpcClient(address(1))
  const { context } = await findRoute(pd)
  const now = () => BigInt(Date.now()) << 18n
  for (const pairs of tables) {
    const keys = pairs.map(({ key }) => key)
    const txn = { context, startVersion: now() }
    await store.call(
      tikvMethods.kvPrewrite,
      PrewriteRequest.create({ ...txn, mutations: pairs.map((pair) => Mutation.create(pair)), primaryLock: keys[0]! }),
    )
    const { error, regionError } = await store.call(
      tikvMethods.kvCommit,
      CommitRequest.create({ ...txn, keys, commitVersion: txn.startVersion + 1n }),
    )
    if (error ?? regionError) throw new Error('cannot write the rows', { cause: error ?? regionError })
  }

  let lastBeatMs = cpuMsOf((await once(child, 'message'))[0])
  let blockedMs = 0
  let onBeat = () => {}
  child.on('message', (schedstat: string) => {
    blockedMs = Math.max(blockedMs, cpuMsOf(schedstat) - lastBeatMs)
    lastBeatMs = cpuMsOf(schedstat)
    onBeat()
  })
  const watchdog = setInterval(() => {
    if (cpuMsOf(readFileSync(`/proc/${child.pid}/schedstat`, 'utf8')) - lastBeatMs > hangMs) child.kill('SIGKILL')
  }, 500)
  void exited.then(() => {
    clearInterval(watchdog)
    blockedMs = Infinity
  })

  return {
    /** `blockedMs` is the most CPU time between two turns of the event loop, and infinite if the store has hung or crashed. */
    async measure(request: Request, maxExecutionDurationMs: number): Promise<{ blockedMs: number; outcome: string }> {
      const outcome = await store
        .call(tikvMethods.coprocessor, { ...request, startTs: now(), context: { ...context, maxExecutionDurationMs } })
        .then(
          ({ otherError, regionError }) =>
            otherError || (regionError ? (regionError.serverIsBusy?.reason ?? 'a region error') : 'a response'),
          String,
        )
      await Promise.race([exited, new Promise<void>((resolve) => (onBeat = resolve))])
      const result = { blockedMs, outcome }
      blockedMs = 0
      return result
    },
    async [Symbol.asyncDispose]() {
      store[Symbol.dispose]()
      child.kill('SIGKILL')
      await exited
      await rm(directory, { recursive: true })
    },
  }
}
