import { noTelemetry, type StoreMeta, type StoreStats, type Telemetry } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import type { PdConfig, Scheduler } from '@stratakv/pd-scheduler'
import { type EmbeddedPlacementDriver, openPlacementDriver } from '@stratakv/pd-server'
import { type SimulatedClock, seededRandom, simulatedClock } from '@stratakv/testkit'

import { region, wholeRange } from '../../pd-scheduler/test/sample-regions.ts'

export { key, region, report, wholeRange } from '../../pd-scheduler/test/sample-regions.ts'

export const directory = 'data/pd'

/** A PD on a memory disk, with a simulated clock. */
export interface SampleDriver {
  pd: EmbeddedPlacementDriver
  readonly disk: MemoryDisk
  readonly clock: SimulatedClock
  /** Stops PD cleanly and starts it again. */
  reopen(): Promise<void>
}

export async function sampleDriver(
  options: {
    disk?: MemoryDisk
    clock?: SimulatedClock
    seed?: number
    rewriteAfterBytes?: number
    placement?: Partial<PdConfig>
    telemetry?: Telemetry
    schedulers?: readonly Scheduler[]
    onUntestedTidb?: (server: object) => void
  } = {},
): Promise<SampleDriver> {
  const { seed = 1, clock = simulatedClock(), rewriteAfterBytes, placement = {}, telemetry = noTelemetry() } = options
  const disk = options.disk ?? createMemoryDisk({ random: seededRandom(seed) })
  const open = () =>
    openPlacementDriver(
      {
        fs: disk,
        clock,
        random: seededRandom(seed),
        telemetry,
        onUntestedTidb: (server) => options.onUntestedTidb?.(server),
      },
      {
        directory,
        clientUrls: ['http://127.0.0.1:2379'],
        placement,
        schedulers: options.schedulers ?? [],
        ...(rewriteAfterBytes === undefined ? {} : { rewriteAfterBytes }),
      },
    )
  const sample: SampleDriver = {
    pd: await open(),
    disk,
    clock,
    async reopen() {
      await sample.pd.close()
      sample.pd = await open()
    },
  }
  return sample
}

export function storeMeta(id: number, fields: Partial<StoreMeta> = {}): StoreMeta {
  return {
    id,
    address: `store${id}:20160`,
    peerAddress: '',
    statusAddress: '',
    version: '6.1.0',
    gitHash: '',
    state: 'up',
    labels: [],
    startTimestamp: 0,
    deployPath: '',
    ...fields,
  }
}

export function stats(storeId: number): StoreStats {
  return {
    storeId,
    capacityBytes: 2 ** 40,
    availableBytes: 2 ** 39,
    usedBytes: 2 ** 39,
    regionCount: 0,
    isBusy: false,
    bytesWritten: 0,
    keysWritten: 0,
    bytesRead: 0,
    keysRead: 0,
    intervalStart: 0,
    intervalEnd: 10,
  }
}

/** Store 1 and region 2 over all keys. */
export async function bootstrap(pd: EmbeddedPlacementDriver): Promise<void> {
  await pd.bootstrap(storeMeta(1), region(2, wholeRange))
}
