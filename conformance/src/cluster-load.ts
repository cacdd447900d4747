import { join } from 'node:path'
import { type Clock, systemClock } from '@stratakv/core'
import { ChildProgram } from './child-program.ts'
import { runChecks, type SuiteContext } from './client-suites.ts'
import { StrataCluster } from './strata-cluster.ts'
import { WriteGapMonitor, waitForFirstAck } from './write-gap-monitor.ts'
import type { Api } from './ycsb.ts'

/** TOML configuration that shortens the election timeout to between one and two seconds. */
export const fastElectionConfig = `tick-interval = "200ms"
election-interval = "1s"
lease = 1
[raftstore]
raft-base-tick-interval = "100ms"
pd-heartbeat-tick-interval = "1s"
pd-store-heartbeat-tick-interval = "1s"
`
const maxWriterStopMs = 60_000

/** The cluster operations that {@link runUnderLoad} needs. */
export interface ClusterUnderTest {
  /** Address of PD, for clients. */
  readonly pdAddress: string
  /** Root directory of the cluster's data and of the writer's journal of acknowledged writes. `remove` deletes it. */
  readonly directory: string
  /**
   * Shuts all processes down gracefully.
   *
   * @throws if a process does not exit cleanly
   */
  stop(): Promise<void>
  /** Kills the remaining processes and deletes the data. */
  remove(): Promise<void>
}

/** A cluster under a write workload while faults are injected. */
export interface ClusterLoad<Cluster = StrataCluster> {
  readonly cluster: Cluster
  readonly gapMonitor: WriteGapMonitor
  readonly clock: Clock
}

export interface LoadOptions {
  /** Name of the suite. */
  readonly name: string
  readonly api: Api
  /** Additional flags for the writer. */
  readonly writerArgs?: readonly string[]
}

/**
 * Calls {@link runUnderLoad} with PD and three stores, one process each. `config` is extra TOML for the stores; its
 * first lines belong to the `[raftstore]` table.
 */
export function runUnderClusterLoad(
  context: SuiteContext,
  { config = '', ...options }: LoadOptions & { readonly config?: string },
  injectFaults: (load: ClusterLoad) => Promise<void>,
): Promise<void> {
  return runUnderLoad(
    context,
    options,
    () => StrataCluster.start({ storeCount: 3, config: fastElectionConfig + config }),
    injectFaults,
  )
}

/**
 * Starts a cluster and a client-go writer, runs `injectFaults`, stops the writer, and verifies every acknowledged
 * write. Any exception fails the suite `name`.
 */
export async function runUnderLoad<Cluster extends ClusterUnderTest>(
  { programs, reporter }: SuiteContext,
  { name, api, writerArgs = [] }: LoadOptions,
  start: () => Promise<Cluster>,
  injectFaults: (load: ClusterLoad<Cluster>) => Promise<void>,
): Promise<void> {
  const clock = systemClock()
  let cluster: Cluster | undefined
  try {
    cluster = await start()
    const journal = join(cluster.directory, 'journal')
    const targetArgs = ['--pd', cluster.pdAddress, '--mode', api, '--journal', journal]
    const { command, args } = programs.get('clientsHead')
    const writer = new ChildProgram(command, [...args, 'journal-write', ...targetArgs, ...writerArgs], {
      onLine: (line) => reporter.recordLine(name, line),
    })
    try {
      await waitForFirstAck(journal, clock)
      const gapMonitor = new WriteGapMonitor(journal, clock)
      try {
        await injectFaults({ cluster, gapMonitor, clock })
      } finally {
        await gapMonitor.stop()
      }
    } finally {
      const exitStatus = await writer.stop('SIGTERM', maxWriterStopMs)
      if (exitStatus.code !== 0) reporter.fail(`${name}/writer`, `exited with ${exitStatus.signal ?? exitStatus.code}`)
    }
    await runChecks(reporter, name, programs.get('clientsHead'), ['journal-check', ...targetArgs])
    await cluster.stop()
    reporter.pass(`${name}/clean-shutdown`)
  } catch (error) {
    reporter.fail(name, error instanceof Error ? error.message : String(error))
  } finally {
    await cluster?.remove()
  }
}
