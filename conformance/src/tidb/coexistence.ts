import assert from 'node:assert/strict'
import { appendFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { keyspaceKey } from '@stratakv/api-v2'
import type { TikvClient } from '@stratakv/client'
import { connect } from '@stratakv/client/grpc'
import { physicalMs, seededRandom, sleep, systemClock, type Timestamp } from '@stratakv/core'
import { open } from '@stratakv/kv'
import { encodeBytes } from '@stratakv/wasm'
import { createKeyspace, regionKey, serverConfig } from '../api-mode.ts'
import {
  buildPorcupine,
  findChangeAnomalies,
  findDifferences,
  findRegisterAnomalies,
  findTxnAnomalies,
} from '../chaos/checkers.ts'
import { isStackTrace, runCommand } from '../chaos/command.ts'
import { Epoch, maxRecoveryMs, readState } from '../chaos/epoch.ts'
import type { State } from '../chaos/history.ts'
import { runProgram } from '../child-program.ts'
import { MachineCluster } from '../machine-cluster.ts'
import { poll, withTimeout } from '../poll.ts'
import { commandPath } from '../process-startup.ts'
import { Bank, checkBank } from './bank.ts'
import { coexistenceFaults, rowBoundary } from './coexistence-faults.ts'
import { checkDeletions } from './deletions.ts'
import { check, type TidbSuite, type TidbSuiteContext } from './suite.ts'
import { makeGcDue, maxGcRoundMs, readSafePoints, TidbGcLog } from './tidb-gc.ts'
import { TidbServer } from './tidb-server.ts'
import { buildGoTpc, Tpcc, tpccDatabase } from './tpcc.ts'

const clock = systemClock()
const calmMs = 10_000
const maxTaskMs = 15 * 60_000
/** TiDB keeps at least ten minutes of history, so only a longer run can collect versions that the load has written. */
const minCollectingSeconds = 1080
/** TiDB's life time is the longer one, so it decides. */
const config = `${serverConfig({ version: 'v2' })}[gc]\nlife-time = "60s"\nrun-interval = "30s"\n`

export const coexistenceSuite: TidbSuite = {
  name: 'coexistence',
  summary:
    'TPC-C, a bank and a raw workload under faults for --seconds (1,200), a restore of their backup, and deletions under a follower; needs Go and micromamba',
  isDefault: false,
  async run(context) {
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-coexistence-'))
    const run = new Coexistence(context, directory, await buildGoTpc(), await buildPorcupine())
    console.log(`     coexistence: seed ${context.seed}; logs are in ${directory}, which is kept after a failure`)
    await run.checkRestore(await run.checkLoad())
    await run.checkDeletions()
    if (context.reporter.exitCode === 0) await rm(directory, { recursive: true })
  },
}

/** What a restore of the backup must contain. */
interface BackupContents {
  /** The keys of the raw and list workloads. */
  readonly state: State
  /** The transfers and the number of orders that had been acknowledged when the backup began. */
  readonly transfers: readonly number[]
  readonly newOrderCount: number
}

interface Load {
  readonly cluster: MachineCluster
  readonly pd: readonly string[]
  readonly tidb: TidbServer
  readonly tpcc: Tpcc
  readonly bank: Bank
  /** Raw registers, list appends and a change stream, in the keyspace `DEFAULT`. */
  readonly epoch: Epoch
}

class Coexistence {
  readonly #context: TidbSuiteContext
  readonly #directory: string
  readonly #goTpc: string
  readonly #porcupine: string
  readonly #gcLog = new TidbGcLog()
  readonly #startedAt = clock.now()
  /** Crashes of nodes, and failures of the change stream. */
  readonly #failures: string[] = []
  /** Ends the tasks that run beside the faults. */
  readonly #loadEnded = new AbortController()

  constructor(context: TidbSuiteContext, directory: string, goTpc: string, porcupine: string) {
    this.#context = context
    this.#directory = directory
    this.#goTpc = goTpc
    this.#porcupine = porcupine
  }

  /** Runs the workloads under faults, takes the backup meanwhile, and checks the cluster afterwards. */
  async checkLoad(): Promise<BackupContents> {
    const random = seededRandom(this.#context.seed)
    await using source = await this.#startCluster('source')
    const { cluster, pd } = source
    const tidb = await source.startTidb()
    const tpcc = new Tpcc(this.#goTpc, tidb)
    await tpcc.prepare()
    this.#log('TPC-C is loaded')
    const bankKeyspaceId = await createKeyspace(cluster.pdAddress, 'bank')
    await using client = await connect({ pd, keyspace: 'bank' })
    await using db = await open(client)
    const bank = new Bank(db, clock, random.fork('bank'))
    const fail = (error: unknown) => void this.#failures.push(String(error))
    const epoch = new Epoch({ pd, clock, random, log: this.#log, fail }, 0, new Map())
    const load = { cluster, pd, tidb, tpcc, bank, epoch }
    try {
      await Promise.all([bank.start(), epoch.start()])
      tpcc.start()
      const boundaries = await this.#boundaries(tidb, client, bankKeyspaceId)
      const backup = await this.#disturb(load, boundaries, await client.timestamp())
      await withTimeout(clock, maxRecoveryMs, 'the load did not stop', Promise.all([tpcc.stop(), bank.stop()]))
      const final = await epoch.finish()
      const { history, unexpectedErrors } = epoch.workloads

      await this.#checkNone(
        'errors',
        `TPC-C ${JSON.stringify(tpcc.errorCounts)}, bank ${JSON.stringify(bank.errorCounts)}`,
        () => [...this.#failures, ...tpcc.anomalies, ...unexpectedErrors],
      )
      await this.#check('tpcc', () => tpcc.checkConsistency())
      await this.#check('admin-check-table', () => tpcc.checkTables())
      await this.#check('bank', async () => {
        assert(bank.auditCount > 0 && bank.anomalies.length === 0, bank.anomalies[0] ?? 'no audit succeeded')
        return `${await checkBank(db, bank.acknowledged)}, ${bank.auditCount} audits`
      })
      await this.#checkNone('raw-registers', `${history.registers.length} operations`, () =>
        findRegisterAnomalies(this.#porcupine, this.#directory, history.registers),
      )
      await this.#checkNone('transactions', `${history.txns.length} transactions`, () =>
        findTxnAnomalies(history.txns, final.lists),
      )
      await this.#checkNone('changes', `${history.batches.length} batches`, () => findChangeAnomalies(history, final))
      return { ...backup, state: await epoch.stateAt(backup.timestamp) }
    } finally {
      this.#loadEnded.abort()
      const stopped = [tpcc.stop(), bank.stop(), epoch.workloads.stop(), epoch.timestampChecker?.stop(), epoch.close()]
      await withTimeout(clock, maxRecoveryMs, 'the load did not stop', Promise.allSettled(stopped))
    }
  }

  /** Restores the backup into a new cluster, boots TiDB on it, and repeats the checks. */
  async checkRestore(expected: BackupContents): Promise<void> {
    await using restored = await this.#startCluster('restored')
    const { pd } = restored
    const args = [commandPath(), 'restore', this.#backupPath, '--pd', pd.join()]
    const { code, lines } = await runProgram(process.execPath, args, maxTaskMs)
    assert(code === 0, `the restore failed: ${lines.slice(-3).join('\n')}`)
    this.#log('the backup is restored')
    const tpcc = new Tpcc(this.#goTpc, await restored.startTidb())
    await this.#check('restored/tpcc', async () => {
      assert((await tpcc.newOrderCount()) >= expected.newOrderCount, 'orders from before the backup are missing')
      return tpcc.checkConsistency()
    })
    await this.#check('restored/admin-check-table', () => tpcc.checkTables())
    await this.#check('restored/bank', async () => {
      await using client = await connect({ pd, keyspace: 'bank' })
      await using db = await open(client)
      return await checkBank(db, expected.transfers)
    })
    await this.#checkNone('restored/raw-and-lists', `${expected.state.size} keys match the history`, async () => {
      assert(expected.state.size > 0, 'the backup was taken before the first write')
      return findDifferences(expected.state, await readState({ pd, clock }))
    })
  }

  /** It has a cluster of its own, because it moves the time ahead, and restores all data ten times. */
  async checkDeletions(): Promise<void> {
    await using source = await this.#startCluster('deletions')
    const tidb = await source.startTidb()
    await this.#check('deletions', () => checkDeletions({ ...source, tidb, seed: this.#context.seed, log: this.#log }))
  }

  /**
   * Injects faults until the time is over. A short run lasts until each fault, the ADD INDEX, the backup and a round of
   * TiDB's GC have happened under load.
   */
  async #disturb(load: Load, boundaries: readonly Uint8Array[], startTs: Timestamp) {
    const { cluster, tidb } = load
    const { seconds = 1200, seed } = this.#context
    const endsAt = clock.now() + 1000 * seconds
    const faults = coexistenceFaults(cluster, boundaries, { clock, random: seededRandom(seed).fork('faults') })
    const counts = Object.fromEntries(faults.map(({ name }) => [name, 0]))
    this.#gcLog.reset()
    await this.#waitForProgress(load)

    let areTasksDone = false
    const tasks = (async () => {
      await this.#sleepUntil(endsAt - 800 * seconds)
      await this.#check('add-index', () => withTimeout(clock, maxTaskMs, 'it did not end', this.#addIndex(tidb)))
      await this.#sleepUntil(endsAt - 400 * seconds)
      return this.#backUp(load)
    })().finally(() => {
      areTasksDone = true
    })
    // It is awaited after the faults.
    tasks.catch(() => {})
    const needsGc = () => this.#gcLog.completed.length === 0 && clock.now() < endsAt + maxGcRoundMs
    for (let index = 0; index < faults.length || clock.now() < endsAt || !areTasksDone || needsGc(); index++) {
      const { name, inject } = faults[index % faults.length]!
      this.#log(name)
      await inject()
      counts[name]!++
      await this.#waitForProgress(load)
      await sleep(clock, calmMs)
    }
    const elapsedSeconds = Math.round(seconds + (clock.now() - endsAt) / 1000)
    this.#context.reporter.pass('coexistence/faults', `${JSON.stringify(counts)} in ${elapsedSeconds} s`)
    await this.#check('tidb-gc', async () => {
      const { completed } = this.#gcLog
      const last = completed.at(-1) ?? assert.fail('no round has completed')
      assert((await readSafePoints(cluster.pdAddress)).gc >= last, "PD does not have TiDB's safe point")
      const leadSeconds = Math.round((physicalMs(last) - physicalMs(startTs)) / 1000)
      const details = `${completed.length} rounds, the last up to ${leadSeconds} s after the start of the load`
      assert(seconds < minCollectingSeconds || leadSeconds > 0, details)
      return details
    })
    return tasks
  }

  /** Resolves when each workload has completed a new write. */
  async #waitForProgress({ tidb, tpcc, bank, epoch }: Load): Promise<void> {
    const transferCount = bank.acknowledged.length
    let firstOrderCount: number | undefined
    await poll(clock, maxRecoveryMs, 'the workloads did not recover', async () => {
      const orderCount = await tpcc.newOrderCount()
      firstOrderCount ??= orderCount
      assert(orderCount > firstOrderCount, 'TPC-C has no new order')
      assert(bank.acknowledged.length > transferCount, 'the bank has no new transfer')
      const session = await tidb.connect()
      await makeGcDue(session).finally(() => session.close())
    })
    await epoch.waitForRecovery()
  }

  /** Indexes a column that Payment and Delivery update. */
  async #addIndex(tidb: TidbServer): Promise<string> {
    const session = await tidb.connect(tpccDatabase)
    await session.execute('ALTER TABLE customer ADD INDEX by_balance (c_balance)')
    const count = await session.value('SELECT COUNT(*) FROM customer FORCE INDEX (by_balance)')
    assert.equal(count, '30000')
    return `${count} entries`
  }

  /** Repeats the command after an outage, which resumes the backup. */
  async #backUp({ pd, tpcc, bank }: Load) {
    const transfers = [...bank.acknowledged]
    const newOrderCount = await poll(clock, maxRecoveryMs, 'TiDB did not answer', () => tpcc.newOrderCount())
    await poll(clock, maxTaskMs, 'the backup did not complete', async () => {
      if (this.#loadEnded.signal.aborted) return
      const args = [commandPath(), 'backup', this.#backupPath, '--pd', pd.join()]
      const { code, lines } = await runProgram(process.execPath, args, maxTaskMs)
      this.#log(`the backup has exited with ${code}: ${lines.slice(-3).join(' | ')}`)
      if (lines.some(isStackTrace)) this.#failures.push(`the backup has crashed: ${lines.join('\n')}`)
      assert(code === 0, lines.at(-1))
    })
    this.#loadEnded.signal.throwIfAborted()
    this.#log('the backup is complete')
    const { output } = await runCommand(this.#log, 'backup', 'status', this.#backupPath, '--json')
    return { transfers, newOrderCount, timestamp: BigInt((JSON.parse(output) as { ts: string }).ts) }
  }

  /** One key in the data of each workload. */
  async #boundaries(tidb: TidbServer, bankClient: TikvClient, bankKeyspaceId: number): Promise<Uint8Array[]> {
    const session = await tidb.connect(tpccDatabase)
    const tableId = await session.value(
      `SELECT tidb_table_id FROM information_schema.tables WHERE table_schema = '${tpccDatabase}' AND table_name = 'district'`,
    )
    const accountKeys: Uint8Array[] = []
    for await (const { key } of (await bankClient.snapshot()).scan({}))
      if (Buffer.from(key).includes('accounts')) accountKeys.push(key)
    return [
      // The sixth district of the only warehouse.
      rowBoundary(BigInt(tableId), [1n, 6n]),
      regionKey({ version: 'v2' }, 'raw', 0, 'raw3'),
      regionKey({ version: 'v2' }, 'txn', 0, 'txn3'),
      encodeBytes(keyspaceKey('txn', bankKeyspaceId, accountKeys[accountKeys.length >> 1]!)),
    ]
  }

  async #startCluster(name: string) {
    const cluster = await MachineCluster.create(config, clock)
    const logTo = (file: string) => (line: string) =>
      appendFileSync(join(this.#directory, `${name}-${file}.log`), `${line}\n`)
    for (const [index, { process }] of cluster.machines.entries())
      process.options = {
        onLine: logTo(`node-${index + 1}`),
        onUnexpectedExit: (error) => this.#failures.push(error.message),
      }
    const pd = cluster.machines.map(({ pdAddress }) => pdAddress)
    let tidb: TidbServer | undefined
    const remove = async () => {
      await tidb?.remove()
      await cluster.remove()
    }
    const startTidb = async () => {
      const onLine = (line: string) => {
        logTo('tidb')(line)
        this.#gcLog.onLine(line)
      }
      tidb = await TidbServer.start({ binary: this.#context.binary, pdAddress: pd.join(), onLine })
      return tidb
    }
    await cluster.start().catch((error) => remove().then(() => Promise.reject(error)))
    return { cluster, pd, startTidb, [Symbol.asyncDispose]: remove }
  }

  #sleepUntil(instant: number): Promise<void> {
    return setTimeout(Math.max(0, instant - clock.now()), undefined, { signal: this.#loadEnded.signal })
  }

  get #backupPath(): string {
    return join(this.#directory, 'backup')
  }

  #check(name: string, run: () => Promise<unknown>): Promise<void> {
    return check(this.#context.reporter, `coexistence/${name}`, run)
  }

  #checkNone(name: string, details: string, find: () => Iterable<string> | Promise<Iterable<string>>): Promise<void> {
    return this.#check(name, async () => {
      const anomalies = [...(await find())]
      assert(anomalies.length === 0, `${anomalies.length} anomalies: ${anomalies.slice(0, 5).join('\n')}`)
      return details
    })
  }

  readonly #log = (text: string): void => {
    const line = `${((clock.now() - this.#startedAt) / 1000).toFixed(1).padStart(7)} s  ${text}`
    appendFileSync(join(this.#directory, 'events.log'), `${line}\n`)
    if (this.#context.isVerbose) console.log(line)
  }
}
