import {
  ByteQuota,
  type Clock,
  type ClusterId,
  type FileSystem,
  MiB,
  type RaftLogEngine,
  type Random,
  type Rpc,
  RpcStatusError,
  rpcStatus,
  StrataError,
  systemRandom,
} from '@stratakv/core'
import { createMemoryRaftLog } from '@stratakv/memory'
import { MemberRemovedError, PlacementDriverMember } from '@stratakv/pd-scheduler'
import { ClusterToken } from './access/cluster-token.ts'
import { dashboardUrl } from './access/port-access.ts'
import type { Config } from './config/keys.ts'
import { createUnexpectedErrorLogger, listenerLimits } from './listen.ts'
import { type Logger, withComponent } from './log/logger.ts'
import { machineMemoryBytes } from './machine-memory.ts'
import { memoryBudgets } from './memory-budgets.ts'
import { isTlsEnabled, openServerSecurity } from './node-security.ts'
import { PdConnection } from './pd-connection.ts'
import { openMemberListener } from './pd-listener.ts'
import { PdMemberLogger } from './pd-member-logger.ts'
import type { PprofHttpDeps } from './pprof/pprof-http.ts'
import type { PrometheusTelemetry } from './prometheus-telemetry.ts'
import { placementConfigOverrides } from './raft-options.ts'
import { type ShutdownStep, shutDown } from './shutdown.ts'

export interface PdMemberDeps {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: PrometheusTelemetry
  readonly logger: Logger
  /** Used to reach the other members. */
  readonly rpc: Rpc
  /** As in {@link PprofHttpDeps}. */
  readonly profiler: PprofHttpDeps['profiler']
}

/** A running member of a multi-member PD, with its port open. */
export interface PdMemberHandle {
  readonly member: PlacementDriverMember
  /** `host:port`, with the bound port. */
  readonly address: string
  /**
   * Resolves if the member stops because of a disk failure. It does not resolve when the member is removed from the PD
   * cluster, because the node's store keeps running and uses the remaining members.
   */
  readonly diskFailed: Promise<Error>
  /**
   * Resolves to the cluster id once this member has joined the PD cluster.
   * @throws JoinListError, a disk error, RpcStatusError CANCELLED when `signal` is aborted
   */
  waitUntilJoined(signal?: AbortSignal): Promise<ClusterId>
  /**
   * Returns the dashboard URL, including the cluster token if one is required. Waits for a leader until `signal`
   * aborts.
   */
  dashboardUrl(signal?: AbortSignal): Promise<string>
  /**
   * Transfers PD leadership if this member is the leader, so that the other members need not hold an election after
   * `close`. Never rejects.
   */
  transferLeadership(): Promise<void>
  close(): Promise<void>
}

/** Target size of a Raft log file. It is small, because PD's log grows by only a few entries per minute. */
const logFileBytes = MiB(1)
const maxLogBytes = MiB(4)

/**
 * Opens a member's directory and port. Does not wait for the other members, because they can discover this member only
 * once its port is open.
 *
 * @param config a config whose addresses were filled in by `applyJoinList`
 * @throws ListenAddressInUseError, ListenError, SecurityFilesError, or an error of PlacementDriverMember.open. On
 * failure, everything is closed again.
 */
export async function openPdMember(deps: PdMemberDeps, directory: string, config: Config): Promise<PdMemberHandle> {
  const { clock, logger, rpc, telemetry, profiler } = deps
  const shutdownSteps: ShutdownStep[] = []
  const close = () => shutDown([...shutdownSteps].reverse())
  try {
    const logEngine = await openLog(deps, directory, config)
    shutdownSteps.push(() => logEngine.close())
    const scheme = isTlsEnabled(config) ? 'https' : 'http'
    const member = await PlacementDriverMember.open(
      { ...deps, logEngine },
      {
        directory,
        clientUrls: [`${scheme}://${config['embedded-pd.advertise-addr']}`],
        join: config['embedded-pd.join'],
        placement: placementConfigOverrides(config),
        keyVisualizer: { columnMs: config['embedded-pd.key-visualizer-interval'] },
      },
    )
    shutdownSteps.push(() => member.close())
    const memberLogger = new PdMemberLogger({ member, clock, logger: withComponent(logger, 'pd') })
    shutdownSteps.push(async () => memberLogger.close())
    // Any member can receive dashboard requests, but only the leader has the cluster records that hold the token, so
    // they are read through a PD client.
    const connection = new PdConnection(deps, { endpoints: config['embedded-pd.join'], clusterId: member.clusterId })
    const { client } = connection
    shutdownSteps.push(async () => client.close())
    // The token must be unpredictable, so `deps.random` is not used.
    const token = new ClusterToken(
      { records: client.records, clock, random: systemRandom() },
      config['dashboard.token'],
    )
    const listener = await openMemberListener(
      {
        member,
        clock,
        telemetry,
        profiler,
        rpc,
        security: await openServerSecurity(config, logger),
        token,
        onUnexpectedError: createUnexpectedErrorLogger(logger),
        logger,
      },
      config,
      listenerLimits(config, new ByteQuota(memoryBudgets(config, machineMemoryBytes()).maxResponseBytes)),
    )
    shutdownSteps.push(() => listener.close())
    const diskFailed = new Promise<Error>((resolve) => {
      void member.failed.then((error) => {
        if (error instanceof MemberRemovedError) logger.warn(error.message)
        else resolve(error)
      })
    })
    return {
      ...{ member, address: listener.address, diskFailed, close },
      dashboardUrl: (signal) =>
        connection.withStartupRetries(
          () => dashboardUrl(token, config, 'pd', listener.address),
          () => signal?.aborted === true,
        ),
      waitUntilJoined: (signal) => waitUntilJoined(member, signal),
      transferLeadership: () => transferLeadership(member, withComponent(logger, 'pd')),
    }
  } catch (error) {
    await close().catch(() => {})
    throw error
  }
}

async function waitUntilJoined(member: PlacementDriverMember, signal: AbortSignal | undefined): Promise<ClusterId> {
  let check = () => {}
  const joined = new Promise<ClusterId>((resolve, reject) => {
    check = () => {
      if (member.members.length > 0) resolve(member.clusterId!)
      else if (signal?.aborted) reject(new RpcStatusError(rpcStatus.cancelled, 'aborted while joining the PD cluster'))
    }
    void member.failed.then(reject)
  })
  const unsubscribe = member.subscribe(check)
  signal?.addEventListener('abort', check)
  check()
  try {
    return await joined
  } finally {
    unsubscribe()
    signal?.removeEventListener('abort', check)
  }
}

async function openLog(
  { fs, clock, telemetry }: PdMemberDeps,
  directory: string,
  config: Config,
): Promise<RaftLogEngine> {
  if (config['storage.engine'] === 'memory') return createMemoryRaftLog()
  const { openRaftEngine } = await import('@stratakv/raft-engine')
  const path = `${directory}/raft`
  await fs.createDirectory(path)
  return openRaftEngine(
    { fileSystem: fs, clock, telemetry },
    { directory: path, targetFileSize: logFileBytes, purgeThreshold: maxLogBytes },
  )
}

async function transferLeadership(member: PlacementDriverMember, logger: Logger): Promise<void> {
  if (member.current === undefined) return
  try {
    await member.resign()
  } catch (error) {
    if (!(error instanceof StrataError)) throw error
    logger.warn('failed to transfer PD leadership; the other members will hold an election', { error: error.message })
  }
}
