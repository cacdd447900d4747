import assert from 'node:assert/strict'
import { appendFileSync, readdirSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PdHttpClient, type PdStores } from '@stratakv/client/pd-http'
import { type Clock, sleep } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { regionKey, serverConfig } from '../api-mode.ts'
import { consecutiveFreePorts } from '../free-ports.ts'
import { poll } from '../poll.ts'
import { ClusterProcess, type PdRegion } from '../strata-cluster.ts'
import { maxRecoveryMs } from './epoch.ts'
import { keyOf } from './history.ts'

/** Elections take longer than a start, so that a restarted machine meets regions without a leader. Only the operator moves regions. */
const config = `[raftstore]
raft-base-tick-interval = "400ms"
store-failure-timeout = "60s"
pd-heartbeat-tick-interval = "1s"
pd-store-heartbeat-tick-interval = "1s"
[schedule]
region-schedule-limit = 0
[continuous-profiling]
enable = false
${serverConfig({ version: 'v2' })}`

/**
 * The cluster into which backups are restored: one machine, and so one copy of each region. A replica that is deleted
 * by mistake is lost here, whereas the main cluster would replace it unnoticed.
 */
export class Standby {
  readonly pdAddress: string
  readonly #dataDir: string
  readonly #process: ClusterProcess
  readonly #clock: Clock

  private constructor(directory: string, [pd, store]: readonly number[], clock: Clock, fail: (error: Error) => void) {
    this.pdAddress = `127.0.0.1:${pd}`
    this.#dataDir = join(directory, 'standby')
    this.#clock = clock
    this.#process = new ClusterProcess('standby', [
      ...['server', '--data-dir', this.#dataDir, '--config', `${this.#dataDir}.toml`],
      ...['--pd-addr', this.pdAddress, '--addr', `127.0.0.1:${store}`, '--status-addr', ''],
    ])
    this.#process.options = {
      hasOwnSession: true,
      onUnexpectedExit: fail,
      onLine: (line) => appendFileSync(`${this.#dataDir}.log`, `${(clock.now() / 1000).toFixed(3)} ${line}\n`),
    }
  }

  /** Call it while the main cluster is running, so that it chooses other ports. */
  static async start(directory: string, clock: Clock, fail: (error: Error) => void): Promise<Standby> {
    const standby = new Standby(directory, await consecutiveFreePorts(3), clock, fail)
    await writeFile(`${standby.#dataDir}.toml`, config)
    await standby.#process.start(clock)
    return standby
  }

  /** Replaces the cluster with a new one. */
  async empty(): Promise<void> {
    await this.stop()
    await rm(this.#dataDir, { recursive: true })
    await this.#process.start(this.#clock)
  }

  /** Adds a store, crashes when it has just become a voter of a region with data, and restarts with `--stores 1`. */
  async removeStoreAfterCrash(): Promise<void> {
    const clock = this.#clock
    const pd = new PdHttpClient({ endpoints: [this.pdAddress] })
    const key = toHex(regionKey({ version: 'v2' }, 'txn', 0, keyOf('txn', 0, 0))).toUpperCase()
    const findRegion = async () => {
      const { regions } = await pd.get<{ regions: PdRegion[] }>('/regions')
      return regions.find(({ start_key, end_key }) => start_key <= key && (end_key === '' || key < end_key))!
    }
    await this.#process.stop('SIGTERM')
    await this.#process.start(clock, ['--stores', '2'])
    const target = await poll(clock, maxRecoveryMs, 'the standby did not start a move', async () => {
      const [{ id, peers }, { stores }] = [await findRegion(), await pd.get<PdStores>('/stores')]
      const target = stores!.find(({ store }) => store.id !== peers[0]!.store_id)!.store.id
      await pd.change('POST', '/operators', { name: 'transfer-region', region_id: id, to_store_ids: [target] })
      return target
    })
    const isVoter = ({ store_id, role_name }: PdRegion['peers'][number]) =>
      store_id === target && role_name !== 'Learner'
    for (const deadline = clock.now() + maxRecoveryMs; !(await findRegion()).peers.some(isVoter); await sleep(clock, 5))
      assert(clock.now() < deadline, 'the standby did not move the region')
    await this.stop()
    await this.#process.start(clock, ['--stores', '1'])
    await poll(clock, maxRecoveryMs, 'the standby did not remove its second store', () =>
      assert.deepEqual(
        readdirSync(this.#dataDir).filter((name) => name.startsWith('store-')),
        ['store-1'],
      ),
    )
  }

  async stop(): Promise<void> {
    await this.#process.stop('SIGKILL')
  }
}
