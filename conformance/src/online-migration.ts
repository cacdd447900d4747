import { sleep, systemClock } from '@stratakv/core'
import { runProgram } from './child-program.ts'
import type { Suite, SuiteContext } from './client-suites.ts'
import { fastElectionConfig } from './cluster-load.ts'
import { type LoadPhase, MigrationLoad } from './migration-load.ts'
import { commandPath } from './process-startup.ts'
import { type ClusterProcess, StrataCluster } from './strata-cluster.ts'

const maxCommandMs = 15 * 60_000
/** Maximum number of attempts to commit the migration. An attempt is aborted if a store is down. */
const maxCommitAttempts = 10
/** API V1 clients must be idle for this long before the migration can be committed. */
const idleMs = 11_000
const downMs = 2000
/**
 * Maximum ratio of a phase's p99 latency to the p99 latency before the migration. Phases in which a store is killed are
 * exempt.
 */
const maxP99Ratio = 2

interface WorkloadSize {
  readonly recordCount: number
  readonly opsPerSecond: number
  /** Duration of the steady-state phases, whose latencies are compared with each other. */
  readonly steadyMs: number
}

const shortRunSize: WorkloadSize = { recordCount: 10_000, opsPerSecond: 200, steadyMs: 1500 }
const longRunSize: WorkloadSize = { recordCount: 1_000_000, opsPerSecond: 500, steadyMs: 30_000 }

/** Runs `stratakv migrate api-v2 ...` to completion. */
async function migrate(
  pdAddress: string,
  ...extraArgs: string[]
): Promise<{ readonly code: number; readonly text: string }> {
  const args = [commandPath(), 'migrate', 'api-v2', ...extraArgs, '--pd', pdAddress]
  const { code, lines } = await runProgram(process.execPath, args, maxCommandMs)
  return { code: code ?? 1, text: lines.join(' | ') }
}

async function killOnce(cluster: StrataCluster, store: ClusterProcess): Promise<void> {
  await store.stop('SIGKILL')
  await sleep(systemClock(), downMs)
  await cluster.restart(store)
}

/**
 * Three stores migrate from API V1 to API V2 while client-go reads and writes, then commit or roll back. A store is
 * killed in each phase. Every read must be correct, and every key must end up with its last written value.
 */
function onlineMigrationSuite(finalAction: 'commit' | 'rollback'): Suite {
  const name = `online-migration-${finalAction}`
  return {
    name,
    languages: ['go'],
    ...(finalAction === 'rollback' && { fastSkipReason: 'online-migration-commit covers all phases except the last' }),
    async run({ programs, reporter, long: isLong, checksLatency, recordCount }: SuiteContext) {
      const clock = systemClock()
      const defaultSize = isLong ? longRunSize : shortRunSize
      const size: WorkloadSize = { ...defaultSize, recordCount: recordCount ?? defaultSize.recordCount }
      let cluster: StrataCluster | undefined
      let load: MigrationLoad | undefined
      try {
        cluster = await StrataCluster.start({ storeCount: 3, config: fastElectionConfig }, clock)
        const { pdAddress, stores } = cluster
        load = await MigrationLoad.start(programs.get('clientsHead'), { pdAddress, ...size })
        await load.startPhase('before', 'v1')
        await sleep(clock, size.steadyMs)

        await load.startPhase('copying', 'v1')
        const copyStartedAt = clock.now()
        const pendingCopy = migrate(pdAddress)
        await sleep(clock, size.steadyMs)
        await load.startPhase('copying, a store is killed', 'v1')
        await killOnce(cluster, stores[0]!)
        const copyResult = await pendingCopy
        if (copyResult.code !== 0) throw new Error(`migrate api-v2 exited with ${copyResult.code}: ${copyResult.text}`)
        const copySeconds = Math.round((clock.now() - copyStartedAt) / 1000)
        reporter.pass(`${name}/copied`, `${size.recordCount} keys in ${copySeconds} s`)

        await load.startPhase('both kinds of clients', 'both')
        await sleep(clock, size.steadyMs)
        await load.startPhase('both, a store is killed', 'both')
        await killOnce(cluster, stores[1]!)
        const earlyCommitResult = await migrate(pdAddress, 'commit')
        if (earlyCommitResult.code !== 0 && earlyCommitResult.text.includes('127.0.0.1:'))
          reporter.pass(`${name}/v1-clients-are-named`)
        else reporter.fail(`${name}/v1-clients-are-named`, earlyCommitResult.text)

        const finalApiVersion = finalAction === 'commit' ? 'v2' : 'v1'
        await load.startPhase(`${finalAction}, a store is killed`, finalApiVersion)
        if (finalAction === 'commit') await sleep(clock, idleMs)
        const pendingFinalAction =
          finalAction === 'commit' ? commitWithRetries(pdAddress) : migrate(pdAddress, 'rollback')
        await killOnce(cluster, stores[2]!)
        const { code, text } = await pendingFinalAction
        if (code !== 0) throw new Error(`migrate api-v2 ${finalAction} exited with ${code}: ${text}`)

        await load.startPhase('after', finalApiVersion)
        await sleep(clock, size.steadyMs)
        const keyCount = await load.end(finalApiVersion)
        reporter.pass(`${name}/every-key`, `${keyCount} keys have their last written value`)
        checkPhases(load.phases, { name, reporter, checksLatency })
        await cluster.stop()
        reporter.pass(`${name}/clean-shutdown`)
      } catch (error) {
        reporter.fail(name, error instanceof Error ? error.message : String(error))
      } finally {
        await load?.kill().catch(() => {})
        await cluster?.remove()
      }
    },
  }
}

async function commitWithRetries(pdAddress: string): ReturnType<typeof migrate> {
  let outcome = await migrate(pdAddress, 'commit')
  for (let attempts = 1; attempts < maxCommitAttempts && outcome.code !== 0; attempts++)
    outcome = await migrate(pdAddress, 'commit')
  return outcome
}

function checkPhases(
  phases: readonly LoadPhase[],
  { name, reporter, checksLatency }: { readonly name: string } & Pick<SuiteContext, 'reporter' | 'checksLatency'>,
): void {
  const p99MsBefore = phases[0]!.p99Ms
  for (const { phase, requests, failed, firstFailure, mismatches, firstMismatch, p50Ms, p99Ms, maxMs } of phases) {
    const check = `${name}/${phase.replaceAll(',', '').replaceAll(' ', '-')}`
    const details = `${requests} requests, p50 ${p50Ms} ms, p99 ${p99Ms} ms, longest ${maxMs} ms`
    const isSlow = !phase.includes('killed') && p99Ms > maxP99Ratio * p99MsBefore
    if (mismatches > 0) reporter.fail(check, `${mismatches} reads returned a wrong value, the first: ${firstMismatch}`)
    else if (failed > 0) reporter.fail(check, `${failed} requests failed, the first: ${firstFailure}`)
    else if (isSlow && checksLatency)
      reporter.fail(
        check,
        `${details}: p99 is more than ${maxP99Ratio} times the ${p99MsBefore} ms before the migration`,
      )
    else reporter.pass(check, details)
  }
}

export const onlineMigrationSuites: readonly Suite[] = [
  onlineMigrationSuite('commit'),
  onlineMigrationSuite('rollback'),
]
