// @module-tag long
// @module-tag low-risk
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { expect, it } from 'vitest'
import { freePorts } from '../../../conformance/src/free-ports.ts'
import { parseMetrics, type Sample } from '../src/top/metrics-text.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'
import { unmatchedParts } from './support/promql-selectors.ts'

/** Series that the dashboard variables and alerts of TiKV 6.1 and PD 6.1 select, and that this test makes positive. */
const positive = [
  'tikv_engine_block_cache_size_bytes{db="kv"}',
  'tikv_storage_command_total',
  'tikv_store_size_bytes{type="available"}',
  'tikv_server_report_failure_msg_total{type="unreachable",store_id=~".+"}',
  'tikv_raftstore_append_log_duration_seconds_sum',
  'tikv_raftstore_raft_process_duration_secs_sum{type="ready"}',
  'tikv_raftstore_raft_process_duration_secs_sum{type="tick"}',
  'tikv_raftstore_log_lag_sum',
  'tikv_raftstore_region_size_sum',
  'pd_cluster_status{type="store_up_count"}',
  'pd_scheduler_store_status{store=~".+"}',
  'pd_client_request_handle_requests_duration_seconds_sum{type="tso"}',
  'etcd_server_is_leader',
  'etcd_disk_wal_fsync_duration_seconds_sum',
  'etcd_network_peer_round_trip_time_seconds_sum{To=~".+"}',
]

/** Series that must exist before their first event, because an alert looks for a change. */
const present = [
  'tikv_engine_size_bytes',
  'tikv_engine_write_stall',
  'tikv_channel_full_total',
  'tikv_worker_pending_task_total{name=~".+"}',
  'pd_tso_events{type="system_time_slow"}',
]

function byName(samples: readonly Sample[]): Map<string, Sample[]> {
  return new Map(samples.map(({ name }) => [name, samples.filter((sample) => sample.name === name)]))
}

it("a cluster that loses a node has the series of TiKV's and PD's alerts", async (test) => {
  const [command, ports] = [await bundleCli(), await freePorts(3)]
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-tikv-metrics-'))
  test.onTestFinished(() => rm(directory, { recursive: true, force: true }))
  const intervals = ['pd-heartbeat', 'pd-store-heartbeat', 'split-region-check']
  const config = join(directory, 'node.toml')
  await writeFile(config, intervals.map((name) => `raftstore.${name}-tick-interval = "1s"\n`).join(''))
  const pd = ports.map((port) => `127.0.0.1:${port}`)
  const nodes = await Promise.all(
    pd.map(async (address, index) => {
      const flags = [`--join=${pd}`, `--pd-addr=${address}`, '--addr=127.0.0.1:0', '--status-addr=127.0.0.1:0']
      flags.push(`--data-dir=${directory}/${index}`, `--config=${config}`)
      const node = await NodeProcess.start({ command, flags })
      test.onTestFinished(() => node[Symbol.asyncDispose]())
      return node
    }),
  )
  const scrape = async () =>
    (await Promise.all(nodes.map(async ({ metricsUrl }) => (await fetch(metricsUrl)).text()))).flatMap(parseMetrics)
  const valuesOf = async (name: string, type?: string) =>
    (await scrape()).filter((it) => it.name === name && it.labels.type === type).map(({ value }) => value)

  await expect.poll(async () => (await valuesOf('etcd_server_is_leader')).sort()).toEqual([0, 0, 1])
  await expect.poll(() => valuesOf('tikv_raftstore_region_count', 'region')).toEqual([1, 1, 1])
  await expect.poll(() => valuesOf('pd_regions_status', 'learner-peer-region-count')).toEqual([0])
  await nodes.pop()!.stop('SIGTERM')
  await using client = await connect({ pd })
  const missing = async () => {
    await client.txn((txn) => txn.put('key', 'value'))
    const samples = await scrape()
    const [all, nonZero] = [byName(samples), byName(samples.filter(({ value }) => value > 0))]
    return [
      ...positive.flatMap((selector) => unmatchedParts(selector, nonZero)),
      ...present.flatMap((selector) => unmatchedParts(selector, all)),
    ]
  }
  await expect.poll(missing, { interval: 500, timeout: 120_000 }).toEqual([])
})
