import { fetchClusterProblems, pdLostRunbook } from '@stratakv/client/internal/pd-http'
import { PdHttpClient, type PdHttpOptions, PdHttpStatusError, type PdStore } from '@stratakv/client/pd-http'
import { StrataError } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { formatTimestamp } from '../backup/errors.ts'
import { readUnfinishedRestores, type UnfinishedRestore } from '../backup/restore-record.ts'
import { systemDeps } from '../system-deps.ts'
import { checkCertificates } from './certificate-check.ts'
import type { DirectoryInfo } from './directory-inspection.ts'
import type { Finding, FindingCode } from './finding.ts'
import { findUnavailableRanges } from './region-probe.ts'

const codes: Readonly<Record<string, FindingCode>> = {
  'quorum-lost': 'QUORUM_LOST',
  'disk-full': 'DISK_FULL',
  'resolved-ts-stalled': 'RESOLVED_TS_STALLED',
  'gc-blocked': 'GC_BLOCKED',
  'gc-abandoned': 'GC_ABANDONED',
  'clock-offset': 'CLOCK_OFFSET',
  'backup-behind': 'BACKUP_BEHIND',
}

/** Longer than the longest default election timeout, so that an election in progress is not reported. */
const probePatienceMs = 25_000
const maxListedRangeCount = 10

/**
 * Asks a running cluster for its problems, and reads from every region. That takes 25 s if a region does not respond.
 * With TLS, it also reports certificates that expire within 30 days. An unavailable PD is a finding, not an error.
 * @param facts from {@link inspectDataDirectory}, to also check that the directory's store can rejoin this cluster
 * @throws InvalidArgumentError
 */
export async function inspectCluster(options: PdHttpOptions, facts?: DirectoryInfo): Promise<Finding[]> {
  const pd = new PdHttpClient(options)
  checkArgument('facts', facts, is.optional(is.having({ clusterIds: is.anyObject })))
  const location = `PD at ${options.endpoints.join(', ')}`
  const error = (code: FindingCode, detail: string, advice: string): Finding[] => [
    { severity: 'error', code, location, detail, advice },
  ]
  const pdAdvice = `check the addresses and start PD. If its data or most of its members are lost, see ${pdLostRunbook}`
  return [...(await checkCertificates(options)), ...(await checkCluster())]

  async function checkCluster(): Promise<Finding[]> {
    try {
      const report = await fetchClusterProblems(pd)
      if (report === undefined) {
        const [detail, advice] = ['this PD does not report problems', 'use its own monitoring']
        return [{ severity: 'info', code: 'NOT_CHECKED', location, detail, advice }]
      }
      const clusterId = facts?.clusterIds.kv ?? facts?.clusterIds.marker
      if (clusterId !== undefined && String(clusterId) !== report.cluster_id)
        return error('CLUSTER_MISMATCH', `it belongs to cluster ${report.cluster_id}, not ${clusterId}`, pdAdvice)
      const findings = report.problems.map(
        ({ type, severity, message, runbook }): Finding => ({
          severity: severity === 'critical' ? 'error' : 'warning',
          code: codes[type] ?? 'NOT_CHECKED',
          location: 'cluster',
          detail: message,
          advice: `see ${runbook}`,
        }),
      )
      findings.unshift(...(await probeCluster(options, !findings.some(({ code }) => code === 'QUORUM_LOST'))))
      if (facts?.storeId === undefined || !(await isTombstone(pd, facts.storeId))) return findings
      const advice = 'start the node with an empty data directory. `stratakv recover export` can still read this one'
      return [...error('STORE_REMOVED', `store ${facts.storeId} was removed from the cluster`, advice), ...findings]
    } catch (cause) {
      if (!(cause instanceof StrataError)) throw cause
      return error('PD_UNAVAILABLE', cause.message, pdAdvice)
    }
  }
}

async function probeCluster({ endpoints, security }: PdHttpOptions, readsRegions: boolean): Promise<Finding[]> {
  const { clock, random } = systemDeps()
  const rpc = grpcRpc({ clock, random }, security === undefined ? {} : { security })
  const placementDriver = new PdClient({ clock, random, rpc }, { endpoints, failFast: true })
  try {
    const ranges = readsRegions ? await findUnavailableRanges({ clock, rpc, placementDriver }, probePatienceMs) : []
    const restores = await readUnfinishedRestores(placementDriver.records)
    return [...(ranges.length > 0 ? [quorumLost(ranges)] : []), ...restores.map(restoreUnfinished)]
  } finally {
    placementDriver.close()
    await rpc.close()
  }
}

function quorumLost(ranges: readonly string[]): Finding {
  const more = ranges.length > maxListedRangeCount ? `, and ${ranges.length - maxListedRangeCount} more` : ''
  const detail = `No leader has served a read of ${ranges.slice(0, maxListedRangeCount).join(', ')}${more}.`
  const advice =
    'check that this machine reaches the stores, and see docs/guides/recovery.md#a-majority-of-stores-is-lost'
  return { severity: 'error', code: 'QUORUM_LOST', location: 'cluster', detail, advice }
}

function restoreUnfinished({ ts }: UnfinishedRestore): Finding {
  const detail = `A restore to ${formatTimestamp(ts)} is running or was interrupted, so its keys may be inconsistent.`
  const advice = 'wait for it, rerun it, or restore another backup over it: see docs/guides/backup.md#restore'
  return { severity: 'warning', code: 'RESTORE_UNFINISHED', location: 'cluster', detail, advice }
}

async function isTombstone(pd: PdHttpClient, storeId: number): Promise<boolean> {
  try {
    return (await pd.get<PdStore>(`/store/${storeId}`)).store.state_name === 'Tombstone'
  } catch (error) {
    if (error instanceof PdHttpStatusError && error.status === 404) return false
    throw error
  }
}
