import { type MethodBinding, noTelemetry, type RegionHeartbeat, systemClock, systemRandom } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { pdServices } from '@stratakv/pd-server/service'
import { openPlacementDriver } from '../src/open-placement-driver.ts'
import type { EmbeddedPlacementDriver } from '../src/placement-driver.ts'

const clock = systemClock()
const random = systemRandom()

/** StrataKV's PD on an in-memory disk. It can be stopped and reopened. */
export interface SampleCluster {
  readonly pd: EmbeddedPlacementDriver
  methods(): MethodBinding[]
  /** Number of region heartbeats received, whether accepted or not. */
  readonly reportCount: number
  reopen(): Promise<void>
}

export async function sampleCluster(): Promise<SampleCluster> {
  const disk = createMemoryDisk({ random })
  let reportCount = 0
  const open = async () => {
    const pd = await openPlacementDriver(
      { fs: disk, clock, random, telemetry: noTelemetry() },
      { directory: 'pd', clientUrls: [] },
    )
    const report = pd.reportRegion.bind(pd)
    pd.reportRegion = (heartbeat: RegionHeartbeat) => {
      reportCount++
      return report(heartbeat)
    }
    return pd
  }
  let pd = await open()
  return {
    get pd() {
      return pd
    },
    get reportCount() {
      return reportCount
    },
    methods: () => pdServices(pd, { clock, telemetry: noTelemetry() }),
    async reopen() {
      await pd.close()
      pd = await open()
    },
  }
}
