import {
  type ClusterProblem,
  type ClusterProblems,
  describeClusters,
  fetchClusterProblems,
  groupByCluster,
  pdLostRunbook,
} from '@stratakv/client/internal/pd-http'
import {
  PdHttpClient,
  type PdHttpOptions,
  PdHttpStatusError,
  type PdStore,
  type PdStores,
} from '@stratakv/client/pd-http'
import { StrataError, sleep } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { systemDeps } from '../system-deps.ts'
import { checkCertificates } from './certificate-check.ts'
import type { DirectoryInfo } from './directory-inspection.ts'
import type { Finding, FindingCode } from './finding.ts'
import { type ProbedMember, probeMembers } from './member-probe.ts'
import { findSilentStores, findUnavailableRanges, type SilentStore } from './region-probe.ts'
import { findSilentStatusPorts } from './status-probe.ts'

/** Longer than the longest default election timeout, so that an election in progress is not reported. */
const probePatienceMs = 25_000
/** The same for the election of PD's leader. */
const pdPatienceMs = 12_000
const identityTimeoutMs = 3000
const retryIntervalMs = 500
const maxListedRangeCount = 10
const unreachableRunbook = 'docs/guides/health.md#a-node-is-unreachable'

/**
 * Asks a running cluster for its problems. It also contacts every store and PD member, and reads from every region,
 * which finds a fault before PD does, and one that only clients have. That takes 25 s if a region does not respond.
 * With TLS, it also reports certificates that expire within 30 days. An unavailable PD is a finding, not an error.
 * @param facts from {@link inspectDataDirectory}, to also check that the directory's store can rejoin this cluster
 * @throws InvalidArgumentError
 */
export async function inspectCluster(options: PdHttpOptions, facts?: DirectoryInfo): Promise<Finding[]> {
  // This checks the options.
  new PdHttpClient(options)
  checkArgument('facts', facts, is.optional(is.having({ clusterIds: is.anyObject })))
  const clusters = options.endpoints.length > 1 ? await groupByCluster(options, identityTimeoutMs) : []
  const [largest, second] = clusters
  if (largest === undefined || second === undefined) return inspectOneCluster(options, facts)

  const mismatch: Finding = {
    severity: 'error',
    code: 'CLUSTER_MISMATCH',
    location: `PD at ${options.endpoints.join(', ')}`,
    detail: `The addresses do not belong to one cluster: ${describeClusters(clusters)}.`,
    advice:
      'A node that starts empty without --join creates a cluster of its own. Stop it, save what clients have written to it, and replace it. See docs/guides/health.md#a-node-runs-its-own-cluster',
  }
  const hasMajority = largest.endpoints.length > second.endpoints.length
  return [
    mismatch,
    ...(hasMajority ? await inspectOneCluster({ ...options, endpoints: largest.endpoints }, facts) : []),
  ]
}

async function inspectOneCluster(options: PdHttpOptions, facts: DirectoryInfo | undefined): Promise<Finding[]> {
  const location = `PD at ${options.endpoints.join(', ')}`
  const error = (code: FindingCode, detail: string, advice: string): Finding[] => [
    { severity: 'error', code, location, detail, advice },
  ]
  const pdAdvice = `check the addresses and start PD. If its data or most of its members are lost, see ${pdLostRunbook}`
  const [certificates, members] = await Promise.all([checkCertificates(options), probeMembers(options)])
  const silentMembers = members.filter(({ error }) => error !== undefined)

  // The given members may be the ones that are down or cut off.
  const responding = members.filter(({ error }) => error === undefined).map(({ address }) => address)
  const reachable = responding.length > 0 ? { ...options, endpoints: responding } : options
  const pd = new PdHttpClient(reachable)
  return [...certificates, ...(await checkCluster())]

  async function checkCluster(): Promise<Finding[]> {
    try {
      const report = await fetchAfterElection(pd)
      if (report === undefined) {
        const [detail, advice] = ['this PD does not report problems', 'use its own monitoring']
        return [{ severity: 'info', code: 'NOT_CHECKED', location, detail, advice }]
      }
      const clusterId = facts?.clusterIds.kv ?? facts?.clusterIds.marker
      if (clusterId !== undefined && String(clusterId) !== report.cluster_id)
        return error('CLUSTER_MISMATCH', `it belongs to cluster ${report.cluster_id}, not ${clusterId}`, pdAdvice)

      const findings = await probeCluster(pd, reachable, report, silentMembers)
      if (facts?.storeId === undefined || !(await isTombstone(pd, facts.storeId))) return findings
      const advice = 'start the node with an empty data directory. `stratakv recover export` can still read this one'
      return [...error('STORE_REMOVED', `store ${facts.storeId} was removed from the cluster`, advice), ...findings]
    } catch (cause) {
      if (!(cause instanceof StrataError)) throw cause
      return [...error('PD_UNAVAILABLE', cause.message, pdAdvice), ...silentMembers.map(silentMember)]
    }
  }
}

/** Retries while a member responds but has no leader, as after the death of one. */
async function fetchAfterElection(pd: PdHttpClient): Promise<ClusterProblems | undefined> {
  const { clock } = systemDeps()
  const deadline = clock.now() + pdPatienceMs
  for (;;) {
    const startedAt = clock.now()
    try {
      return await fetchClusterProblems(pd)
    } catch (error) {
      // A member that forwards to a paused leader does not respond either.
      const mayBeElecting =
        error instanceof PdHttpStatusError ? error.status >= 500 : clock.now() - startedAt > pdPatienceMs / 2
      if (!mayBeElecting || clock.now() >= deadline) throw error
    }
    await sleep(clock, retryIntervalMs)
  }
}

/** Returns PD's problems, and what the probes find in addition. */
async function probeCluster(
  pd: PdHttpClient,
  options: PdHttpOptions,
  first: ClusterProblems,
  members: readonly ProbedMember[],
): Promise<Finding[]> {
  const { endpoints, security } = options
  const { clock, random } = systemDeps()
  const rpc = grpcRpc({ clock, random }, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ clock, random, rpc }, { endpoints, failFast: true })
  const deps = { clock, rpc, placementDriver }
  const hasLostQuorum = ({ problems }: ClusterProblems) => problems.some(({ type }) => type === 'quorum-lost')
  try {
    const [stores, statusPorts, ranges] = await Promise.all([
      findSilentStores(deps),
      findSilentStatusPorts(placementDriver),
      hasLostQuorum(first) ? [] : findUnavailableRanges(deps, probePatienceMs),
    ])

    // PD may have noticed more while the probes were waiting.
    const report = (await fetchAfterElection(pd)) ?? first
    const down = report.problems.filter(({ type }) => type === 'store-down' || type === 'pd-member-down')
    const isDown = (id: number) => down.some((each) => each.store_ids.includes(id))
    return [
      ...members.filter(({ name }) => !down.some((each) => each.member_names.includes(name))).map(silentMember),
      ...stores.filter(({ id }) => !isDown(id)).map(silentStore),
      ...(ranges.length === 0 || hasLostQuorum(report) ? [] : [unavailableRegions(ranges)]),
      ...report.problems.map(toFinding),
      ...(report.problems.some(({ type }) => type === 'mixed-versions') ? [] : await findMixedBuilds(pd)),
      ...statusPorts.filter(({ id }) => !isDown(id) && stores.every((each) => each.id !== id)).map(silentStatusPort),
    ]
  } finally {
    placementDriver.close()
    await rpc.close()
  }
}

/** During an upgrade, PD's leader may be too old to tell the versions apart. Version 0.2.0 registers no Git hash. */
async function findMixedBuilds(pd: PdHttpClient): Promise<Finding[]> {
  const { stores } = await pd.get<PdStores>('/stores')
  const builds = new Set((stores ?? []).map(({ store }) => store.git_hash || '0.2.0 or older'))
  if (builds.size < 2) return []
  const detail = `Stores run different versions: ${[...builds].join(', ')}.`
  const advice = 'Finish the upgrade. See docs/guides/health.md#nodes-differ'
  return [{ severity: 'warning', code: 'MIXED_VERSIONS', location: 'cluster', detail, advice }]
}

function toFinding({ type, severity, message, advice, runbook }: ClusterProblem): Finding {
  return {
    severity: severity === 'critical' ? 'error' : 'warning',
    code: type.toUpperCase().replaceAll('-', '_'),
    location: 'cluster',
    detail: message,
    advice: `${advice.text} See ${runbook}`,
    ...(advice.command !== undefined && { command: advice.command }),
  }
}

function probeFinding(code: FindingCode, detail: string): Finding {
  const advice = `Restart the nodes that are down. If they run, check the network and their advertised addresses. See ${unreachableRunbook}`
  return { severity: 'error', code, location: 'cluster', detail, advice }
}

function silentMember({ name, address, error }: ProbedMember): Finding {
  return probeFinding(
    'PD_MEMBER_UNREACHABLE',
    `This machine gets no response from PD member ${name} (${address}): ${error}`,
  )
}

function silentStore({ id, address, reason }: SilentStore): Finding {
  return probeFinding('STORE_UNREACHABLE', `This machine gets no response from store ${id} (${address}): ${reason}`)
}

function silentStatusPort({ id, address, reason }: SilentStore): Finding {
  return {
    severity: 'warning',
    code: 'STATUS_PORT_UNREACHABLE',
    location: 'cluster',
    detail: `This machine cannot connect to the status port of store ${id} (${address}), which serves its metrics, /ready and the dashboard: ${reason}`,
    advice: `Check the firewalls and its server.advertise-status-addr. See ${unreachableRunbook}`,
  }
}

function unavailableRegions(ranges: readonly string[]): Finding {
  const more = ranges.length > maxListedRangeCount ? `, and ${ranges.length - maxListedRangeCount} more` : ''
  const detail = `No leader has served a read of ${ranges.slice(0, maxListedRangeCount).join(', ')}${more}.`
  return probeFinding('REGION_UNAVAILABLE', detail)
}

async function isTombstone(pd: PdHttpClient, storeId: number): Promise<boolean> {
  try {
    return (await pd.get<PdStore>(`/store/${storeId}`)).store.state_name === 'Tombstone'
  } catch (error) {
    if (error instanceof PdHttpStatusError && error.status === 404) return false
    throw error
  }
}
