import { withComponent } from '@stratakv/core/internal'
import { PdErrorLog } from '@stratakv/grpc'
import { PdWorker, StoreHeartbeater } from '@stratakv/raftstore'
import { loadSplitOptions } from '../config/split-keys.ts'
import type { StoreStatsSource } from '../contracts/module.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'
import type { JoinedStore } from './join-store.ts'
import type { Replication } from './open-replication.ts'
import type { StoreDeps } from './store-deps.ts'

/** A store's heartbeats and those of its regions. Each kind can trigger the other, so they are opened together. */
export class PdReporter {
  readonly log: PdErrorLog
  readonly heartbeater: StoreHeartbeater
  readonly #createWorker: () => PdWorker
  #worker: PdWorker | undefined

  /** Sends nothing yet. The node's disposal stack closes both kinds. */
  constructor(
    { context, modules, stack }: NodeRuntime,
    { placementDriver }: StoreDeps,
    { description, rangeDeletionLog, workerOptions }: JoinedStore,
    { engine, disks, eventLoop, raftStore, raftKv }: Replication,
    healthStats: StoreStatsSource,
  ) {
    const { clock, random, telemetry } = context
    const config = context.config.current
    this.log = new PdErrorLog(withComponent(context.logger, 'pd-client'))

    this.heartbeater = new StoreHeartbeater(
      {
        clock,
        telemetry,
        logger: withComponent(context.logger, 'raftstore'),
        pdLog: this.log,
        placementDriver,
        engine,
        ...disks,
        reportRegions: async () => this.#worker?.reportAll(),
        store: raftStore,
        kv: raftKv,
        openLoopDelay: eventLoop.monitorDelay?.bind(eventLoop),
        beforeDataLoss: () => rangeDeletionLog?.markIncomplete(),
        extraStats: modules.intercept<'storeStats', StoreStatsSource>('storeStats', healthStats),
      },
      {
        heartbeatIntervalMs: config['raftstore.pd-store-heartbeat-tick-interval'],
        electionTimeoutMs:
          config['raftstore.raft-base-tick-interval'] * config['raftstore.raft-election-timeout-ticks'],
        startTimestamp: description.startTimestamp,
        capacityBytes: config['raftstore.capacity'],
      },
    )
    stack.use(this.heartbeater)

    this.#createWorker = () =>
      new PdWorker(
        {
          store: raftStore,
          placementDriver,
          clock,
          telemetry,
          onError: (error, regionId) => this.log.recordFailure('failed to report to PD', error, { regionId }),
          loadSplit: { random, options: () => loadSplitOptions(context.config.current) },
          onReconnected: () => this.heartbeater.reportNow(),
        },
        workerOptions,
      )
    stack.defer(() => this.#worker?.close())
  }

  /**
   * The worker reports all regions and runs PD's operators as soon as it exists. It is therefore created by `start`, or
   * earlier if a module's `beforeStart` hook splits a region.
   */
  worker(): PdWorker {
    this.#worker ??= this.#createWorker()
    return this.#worker
  }

  /** Resolves once PD can route clients to this store's regions. */
  async start(): Promise<void> {
    await this.worker().reportAll()
    await this.heartbeater.start()
  }
}
