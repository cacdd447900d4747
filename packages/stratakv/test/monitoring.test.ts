// @module-tag low-risk
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { RpcClient, tikvMethods } from '../../server/test/support/rpc-client.ts'
import { bytes, findRoute } from '../../server/test/support/test-node.ts'
import { parseMetrics, type Sample } from '../src/top/metrics-text.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'
import { unmatchedParts } from './support/promql-selectors.ts'

interface Rule {
  readonly record?: string
  readonly alert?: string
  readonly expr: string
  readonly annotations?: { readonly summary: string; readonly action: string }
}

interface Panel {
  readonly title: string
  readonly description?: string
  readonly targets?: readonly { readonly expr: string }[]
}

const directory = join(import.meta.dirname, '..', 'monitoring')
const { groups } = parse(await readFile(join(directory, 'prometheus-rules.yml'), 'utf8')) as {
  groups: { rules: Rule[] }[]
}
const rules = groups.flatMap((group) => group.rules)
const { panels } = JSON.parse(await readFile(join(directory, 'grafana-dashboard.json'), 'utf8')) as { panels: Panel[] }

/** Queries of the dashboard as Grafana sends them. */
const panelQueries = panels.flatMap(({ targets = [] }) =>
  targets.map(({ expr }) => expr.replaceAll('$__rate_interval', '1m').replaceAll('$instance', '.*')),
)

it('every alert has a description and an action, and every panel has a description', () => {
  for (const { alert, annotations } of rules.filter((rule) => rule.alert !== undefined)) {
    expect(annotations, alert).toEqual({
      summary: expect.stringMatching(/\w{3}/),
      action: expect.stringMatching(/\.$/),
    })
  }
  for (const { title, description, targets } of panels) {
    if (targets !== undefined) expect(description, title).toMatch(/\.$/)
  }
})

describe('a running cluster', () => {
  let data: string
  const nodes: NodeProcess[] = []

  beforeAll(async () => {
    const command = await bundleCli()
    data = await mkdtemp(join(tmpdir(), 'stratakv-monitoring-'))
    const config = join(data, 'node.toml')
    // These stores are overloaded by a few concurrent writes.
    await writeFile(config, '[storage]\nscheduler-pending-write-threshold = "1KiB"\n')
    for (const name of ['first', 'second', 'third']) {
      const pd = nodes[0] === undefined ? ['--pd-addr', '127.0.0.1:0'] : ['--pd-endpoints', nodes[0].pd]
      const flags = ['--addr', '127.0.0.1:0', '--status-addr', '127.0.0.1:0', '--data-dir', join(data, name), ...pd]
      nodes.push(await NodeProcess.start({ command, flags: [...flags, '--config', config] }))
    }
  })
  afterAll(async () => {
    for (const node of nodes) await node[Symbol.asyncDispose]()
    await rm(data, { recursive: true, force: true })
  })

  it('has every metric, label and value that the dashboard and the alerts query', { tags: 'long' }, async () => {
    // These nodes have no TLS. access-command.test.ts checks the metric of the certificates.
    const queries = [...panelQueries, ...rules.map(({ expr }) => expr)].filter(
      (query) => !query.startsWith('stratakv_certificate_expiry_timestamp_seconds '),
    )
    const unmatched = async () => {
      await work(nodes[0]!.pd, nodes[0]!.store)
      const samples = recorded(await samplesOf(nodes))
      return queries.flatMap((query) => unmatchedParts(query, samples))
    }
    // Some metrics only appear after the next heartbeat or V8 garbage collection.
    await expect.poll(unmatched).toEqual([])
    expect(unmatchedParts('sum by (color) (pd_cluster_status{type="no_such_type"})', await samplesOf(nodes))).toEqual([
      'no pd_cluster_status{type="no_such_type"}',
      'no label color in sum by (color) (pd_cluster_status{type="no_such_type"})',
    ])
  })
})

/**
 * Sends all kinds of commands, including failing ones: concurrent writes, a deadlock, and requests for the wrong region
 * and cluster.
 */
async function work(address: string, storeAddress: string): Promise<void> {
  await using client = await connect({ pd: [address] })
  const value = 'v'.repeat(1000)
  await Promise.all(Array.from({ length: 20 }, (_, at) => client.raw.put(`raw/${at}`, value)))
  await client.raw.get('raw/1')
  const [left, right] = await Promise.all([
    client.begin({ mode: 'pessimistic' }),
    client.begin({ mode: 'pessimistic' }),
  ])
  await left.getForUpdate('txn/left')
  await right.getForUpdate('txn/right')
  const both = [left.getForUpdate('txn/right'), right.getForUpdate('txn/left')]
  await Promise.allSettled(both)
  await Promise.all([left.rollback(), right.rollback()])
  await client.txn((txn) => txn.put('txn/left', value))
  using pd = new RpcClient(address)
  const { context } = await findRoute(pd)
  using store = new RpcClient(storeAddress)
  const elsewhere = kvrpcpb.Context.create({ ...context, regionId: 999_999 })
  await store.call(tikvMethods.rawGet, kvrpcpb.RawGetRequest.create({ context: elsewhere, key: bytes('a') }))
  const foreign = kvrpcpb.Context.create({ ...context, clusterId: 1n })
  await store.failure(tikvMethods.rawGet, kvrpcpb.RawGetRequest.encode({ context: foreign, key: bytes('a'), cf: '' }))
}

async function samplesOf(nodes: readonly NodeProcess[]): Promise<Map<string, Sample[]>> {
  const texts = await Promise.all(nodes.map(async ({ metricsUrl }) => (await fetch(metricsUrl)).text()))
  const byName = new Map<string, Sample[]>()
  for (const sample of texts.flatMap(parseMetrics)) {
    const known = byName.get(sample.name)
    if (known === undefined) byName.set(sample.name, [sample])
    else known.push(sample)
  }
  return byName
}

/** Adds the series that Prometheus's recording rules would produce. They keep the labels of their inputs. */
function recorded(samples: Map<string, Sample[]>): Map<string, Sample[]> {
  for (const { record, expr } of rules) {
    const [source] = [...samples.keys()].filter((name) => expr.includes(`(${name}[`))
    if (record !== undefined && source !== undefined) samples.set(record, samples.get(source)!)
  }
  return samples
}
