import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import type { PdStores } from '@stratakv/client/pd-http'
import { sleep, systemClock } from '@stratakv/core'
import type { MachineCluster } from '../machine-cluster.ts'
import { poll } from '../poll.ts'
import { maxStartMs } from '../process-startup.ts'
import { residentMiB } from '../soak/samples.ts'
import type { SqlSession } from './sql-session.ts'
import { check, type TidbSuite } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'
import { withoutCoprocessorCache } from './tidb-server.ts'

const clock = systemClock()
const memoryLimitMiB = 1024
const rowsPerInsert = 5000
const sampleIntervalMs = 50
/** Longer than the interval of the split check. */
const settleMs = 12_000
/** PD moves no leaders, because a transfer also raises the term. The Raft timing is the default. */
const config = `[schedule]
leader-schedule-limit = 0
hot-region-schedule-limit = 0
region-schedule-limit = 0
`

const groupOf = (id: number) => id % 1000
const padOf = (id: number) => `${Math.imul(id, 2654435761) >>> 0}-`.repeat(50).slice(0, 100)

export const largeScanSuite: TidbSuite = {
  name: 'large-scan',
  summary: 'scans of --rows rows (1,000,000) on three nodes cause no election and stay within the memory limit',
  isDefault: false,
  async run({ binary, reporter, rows = 1_000_000 }) {
    const cluster = await TidbCluster.start({
      tidbConfig: withoutCoprocessorCache,
      binary,
      apiVersion: 2,
      nodeCount: 3,
      config,
      topLevelConfig: `memory-usage-limit = "${memoryLimitMiB}MiB"\n`,
      serverArgs: ['--status-addr', '127.0.0.1:0'],
    })
    try {
      const storage = cluster.storage as MachineCluster
      const session = await cluster.tidb.connect()
      await load(session, rows)
      const before = await waitForStableTerms(storage)
      const pdLeader = await storage.pdLeaderMachine()
      const memory = sampleMemory(storage)
      for (const { name, sql, expected } of scans(rows)) {
        await check(reporter, `large-scan/${name}`, async () => {
          const startedAt = clock.now()
          assert.deepEqual(await session.query(sql), [expected.map(String)])
          return `${rows} rows in ${((clock.now() - startedAt) / 1000).toFixed(1)} s`
        })
      }
      const { firstMiB, peakMiB } = await memory.stop()
      await check(reporter, 'large-scan/no-election', async () => {
        const after = await readTerms(storage)
        for (const [replica, term] of before)
          assert.equal(after.get(replica), term, `the term of ${replica} has changed`)
        assert((await storage.pdLeaderMachine()) === pdLeader, 'the PD leader has changed')
        return `${before.size} replicas kept their terms`
      })
      await check(reporter, 'large-scan/memory', async () => {
        const details = `resident MiB: ${firstMiB.join(', ')} before, ${peakMiB.join(', ')} at most, limit ${memoryLimitMiB}`
        assert(Math.max(...peakMiB) <= memoryLimitMiB, details)
        return details
      })
    } finally {
      await cluster.remove()
    }
  },
}

async function load(session: SqlSession, rows: number): Promise<void> {
  await session.execute(
    'SET GLOBAL tidb_enable_auto_analyze = OFF',
    'CREATE TABLE large (id INT PRIMARY KEY, k INT NOT NULL, pad CHAR(100) NOT NULL)',
  )
  for (let first = 0; first < rows; first += rowsPerInsert) {
    const ids = Array.from({ length: Math.min(rowsPerInsert, rows - first) }, (_, index) => first + index)
    await session.execute(`INSERT INTO large VALUES ${ids.map((id) => `(${id},${groupOf(id)},'${padOf(id)}')`).join()}`)
  }
}

function scans(rows: number) {
  let [groupSum, crcSum, matchCount] = [0, 0n, 0]
  for (let id = 0; id < rows; id++) {
    groupSum += groupOf(id)
    crcSum += BigInt(crc32(padOf(id)))
    if (groupOf(id) === 7) matchCount++
  }
  return [
    { name: 'aggregate', sql: 'SELECT COUNT(*), SUM(k) FROM large', expected: [rows, groupSum] },
    { name: 'filter', sql: 'SELECT COUNT(*) FROM large WHERE k = 7', expected: [matchCount] },
    // TiDB evaluates CRC32 itself, so the stores send it every row.
    { name: 'all-rows', sql: 'SELECT SUM(CRC32(pad)) FROM large', expected: [crcSum] },
  ]
}

/** Reads the Raft term of every replica from the status port of its store. */
async function readTerms(cluster: MachineCluster): Promise<Map<string, number>> {
  const { stores } = (await cluster.request('stores')) as PdStores
  const terms = new Map<string, number>()
  for (const { id } of await cluster.regions()) {
    for (const { store } of stores ?? []) {
      const response = await fetch(`http://${store.status_address}/region/${id}`)
      assert(response.ok, `store ${store.id} has no replica of region ${id}`)
      const { raft_status } = (await response.json()) as { raft_status: { hard_state: { term: number } } }
      assert(raft_status.hard_state.term > 0, `region ${id} has no term on store ${store.id}`)
      terms.set(`region ${id} on store ${store.id}`, raft_status.hard_state.term)
    }
  }
  assert(terms.size > 0, 'PD lists no replicas')
  return terms
}

/** Waits for the splits that the load has caused, because each new region holds an election. */
function waitForStableTerms(cluster: MachineCluster): Promise<Map<string, number>> {
  return poll(clock, 2 * maxStartMs, 'the regions did not settle', async () => {
    const terms = await readTerms(cluster)
    await sleep(clock, settleMs)
    assert.deepEqual(await readTerms(cluster), terms)
    return terms
  })
}

function sampleMemory({ machines }: MachineCluster) {
  // A process without a sample has exited, and fails the check.
  const sample = () => machines.map(({ process }) => residentMiB(process.program!.pid) ?? Number.POSITIVE_INFINITY)
  const firstMiB = sample()
  let peakMiB = firstMiB
  let isStopped = false
  const sampling = (async () => {
    while (!isStopped) {
      await sleep(clock, sampleIntervalMs)
      peakMiB = sample().map((mib, index) => Math.max(mib, peakMiB[index]!))
    }
  })()
  return {
    async stop() {
      isStopped = true
      await sampling
      return { firstMiB, peakMiB }
    },
  }
}
