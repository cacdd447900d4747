import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { PdHttpClient, type PdRegions, type PdStores } from '@stratakv/client/pd-http'
import { randomBelow, seededRandom, sleep, systemClock, systemRandom } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { regionKey, serverConfig } from '../api-mode.ts'
import { runProgram } from '../child-program.ts'
import { fastElectionConfig } from '../cluster-load.ts'
import { consecutiveFreePorts } from '../free-ports.ts'
import { readIntegerOptions } from '../integer-options.ts'
import { pick } from '../pick.ts'
import { poll, withTimeout } from '../poll.ts'
import { commandPath } from '../process-startup.ts'
import { ClusterProcess } from '../strata-cluster.ts'
import { TestReporter } from '../test-reporter.ts'
import { LoopDisk } from './loop-disk.ts'
import { keyCount, keyPrefix, Writer } from './writer.ts'

const maxRecoveryMs = 120_000
/** `doctor` reads all versions, and their number grows with every round. */
const maxDoctorMs = 600_000
/** For each writer. On a slow machine, a round is longer. */
const minWritesPerRound = 50
const { rounds, seed, sqlite } = readIntegerOptions('test:power', {
  rounds: { default: 6, min: 2 },
  seed: { default: randomBelow(systemRandom(), 2 ** 31) },
  sqlite: { default: 0, max: 1 },
})
/** Small files and memtables, so that a few seconds of writes include rotations, purges and flushes. */
const config = `${fastElectionConfig}raft-engine-purge-interval = "1s"
raft-log-gc-tick-interval = "1s"
[raft-engine]
target-file-size = "1MiB"
purge-threshold = "4MiB"
[schedule]
split-merge-interval = "5s"
[continuous-profiling]
enable = false
${serverConfig({ version: 'v2' })}${sqlite ? 'engine = "sqlite"' : '[rocksdb.defaultcf]\nwrite-buffer-size = "4MiB"'}`

const reporter = new TestReporter(console.log)
runInMountNamespace()
const [clock, random] = [systemClock(), seededRandom(seed)]
const directory = await mkdtemp(join(tmpdir(), 'stratakv-power-'))
const created = LoopDisk.create(directory)
if ('missing' in created) await rm(directory, { recursive: true })
const disk = 'missing' in created ? skip(created.missing) : created
const dataDir = join(disk.path, 'data')
const [pdAddress, storeAddress] = (await consecutiveFreePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string]
const pd = new PdHttpClient({ endpoints: [pdAddress] })
const modes = ['raw', 'raw', 'two-phase', 'two-phase', 'async-commit', 'one-phase'] as const
const writers = modes.map((mode, index) => new Writer(`${index}`, mode, random.fork(`writer ${index}`)))
let moveCount = 0
let node: ClusterProcess | undefined
await writeFile(join(directory, 'node.toml'), config)
console.log(`${rounds} power failures with seed ${seed} in ${directory}`)

const singleRounds = Math.floor(rounds / 2)
try {
  let client = await startAndCheck(1)
  for (let round = 1; round <= rounds; round++) {
    const storeCount = round > singleRounds ? 2 : 1
    await writeAndFail(client, storeCount, round % 2 === 0)
    await checkFiles()
    client = await startAndCheck(round >= singleRounds ? 2 : 1)
    const count = writers.reduce((sum, { acknowledgedCount }) => sum + acknowledgedCount, 0)
    reporter.pass(
      `power failure ${round}`,
      `--stores ${storeCount}; so far ${count} writes and ${moveCount} region moves`,
    )
  }
  assert(moveCount > 0, 'no region was moved')
} catch (error) {
  reporter.fail('power failures', String(error))
}
await node?.stop('SIGKILL')
disk.unmount()
if (reporter.exitCode === 0) await rm(directory, { recursive: true })
else console.log(`seed ${seed}: the log and the disk image are kept in ${directory}`)
console.log(reporter.summary())
process.exit(reporter.exitCode)

/** In a namespace of its own, the mount disappears with this process, however that ends. */
function runInMountNamespace(): void {
  if (process.env.STRATAKV_MOUNT_NAMESPACE !== undefined) return
  if (spawnSync('unshare', ['--mount', 'true']).status !== 0) skip('needs Linux, unshare, and root with CAP_SYS_ADMIN')
  const env = { ...process.env, STRATAKV_MOUNT_NAMESPACE: 'true' }
  process.exit(spawnSync('unshare', ['--mount', ...process.argv], { stdio: 'inherit', env }).status ?? 1)
}

function skip(reason: string): never {
  reporter.skip('power failures', reason)
  // The conventional exit code of a skipped test, which `npm run test:all` shows in its summary.
  process.exit(77)
}

async function startAndCheck(storeCount: number): Promise<TikvClient> {
  node = new ClusterProcess('node', [
    ...['server', '--data-dir', dataDir, '--config', join(directory, 'node.toml')],
    ...['--pd-addr', pdAddress, '--addr', storeAddress, '--status-addr', ''],
    ...(storeCount > 1 ? ['--stores', `${storeCount}`] : []),
  ])
  node.options = { onLine: (line) => appendFileSync(join(directory, 'node.log'), `${line}\n`) }
  await node.start(clock)
  const client = await connect({ pd: [pdAddress], keyspace: 'DEFAULT' })
  const snapshot = await client.snapshot()
  const read = async (pairs: AsyncIterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>) => {
    const state = new Map<string, string>()
    for await (const { key, value } of pairs) state.set(Buffer.from(key).toString(), Buffer.from(value).toString())
    return state
  }
  const scans = Promise.all([read(client.raw.scan({})), read(snapshot.scan({}))])
  const [raw, txn] = await withTimeout(clock, maxRecoveryMs, 'the data was not readable', scans)
  for (const writer of writers) {
    assert(snapshot.timestamp > writer.lastCommitTs, 'a timestamp went backwards')
    const difference = writer.check(writer.mode === 'raw' ? raw : txn)
    assert(difference === undefined, difference)
  }
  return client
}

async function writeAndFail(client: TikvClient, storeCount: number, isTorn: boolean): Promise<void> {
  const abort = new AbortController()
  const before = writers.map(({ acknowledgedCount }) => acknowledgedCount)
  const movesBefore = moveCount
  const running = [
    ...writers.map((writer) => writer.run(client, abort.signal)),
    changeRegions(storeCount, abort.signal),
  ]
  const progress = async () => {
    await poll(clock, maxRecoveryMs, 'the load made no progress', () => {
      assert(
        writers.every(({ acknowledgedCount }, index) => acknowledgedCount >= before[index]! + minWritesPerRound),
        'a writer is stuck',
      )
      assert(storeCount === 1 || moveCount > movesBefore, 'no region has moved')
    })
    await sleep(clock, randomBelow(random, 3000))
  }
  await Promise.race([progress(), ...running])
  // The store processes exit with their supervisor, without syncing anything.
  await node!.stop('SIGKILL')
  await disk.powerCycle(clock, isTorn)
  abort.abort()
  await Promise.allSettled([...running, client.close()])
}

/** Splits regions, which PD merges again, and moves them between the stores. */
async function changeRegions(storeCount: number, signal: AbortSignal): Promise<void> {
  const choice = random.fork(`regions ${moveCount} ${writers[0]!.acknowledgedCount}`)
  const targets = new Map<number, number>()
  const change = async () => {
    const key = regionKey({ version: 'v2' }, pick(choice, ['raw', 'txn']), 0, keyPrefix(randomBelow(choice, keyCount)))
    const regions = (await pd.get<PdRegions>('/regions', signal)).regions!
    for (const { id, peers } of regions)
      if (peers.every(({ store_id }) => store_id === targets.get(id)) && targets.delete(id)) moveCount++
    if (storeCount > 1) {
      const { id, peers } = pick(choice, regions)
      const { stores } = await pd.get<PdStores>('/stores', signal)
      const target = stores!.find(({ store }) => store.id !== peers[0]!.store_id)!.store.id
      await pd.change('POST', '/operators', { name: 'transfer-region', region_id: id, to_store_ids: [target] }, signal)
      targets.set(id, target)
    }
    if (randomBelow(choice, 4) === 0)
      await pd.change('POST', '/regions/split', { split_keys: [toHex(key)], retry_limit: 1 }, signal)
  }
  while (!signal.aborted) {
    // PD rejects an operator for a region that already has one.
    await change().catch(() => {})
    await sleep(clock, 200)
  }
}

/** A torn last write is a warning. Anything that `doctor` calls an error is damage. */
async function checkFiles(): Promise<void> {
  const args = [commandPath(), 'doctor', '--data-dir', dataDir]
  const { code, lines, timedOut } = await runProgram(process.execPath, args, maxDoctorMs)
  assert(!timedOut, 'doctor did not end')
  assert((code === 0 || code === 1) && !lines.some((line) => line.startsWith('error')), `doctor: ${lines.join('\n')}`)
}
