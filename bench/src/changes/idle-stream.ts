import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { regionKey, splitRegions } from '@stratakv/conformance'
import { startStrata } from '../kv/servers.ts'
import type { Report } from '../report.ts'
import { cpuMs } from './cpu-time.ts'
import { countRows, type Trial } from './trials.ts'
import { openWatchedStore } from './watched-store.ts'

/**
 * Measures the CPU usage of a store with many regions and no writes, both without a subscriber and with one subscriber
 * to all regions.
 */
export async function measureIdle(
  { directory }: Trial,
  { configPath, regionCount, seconds }: { configPath: string; regionCount: number; seconds: number },
  report: Report,
): Promise<void> {
  const dataDirectory = join(directory, 'idle')
  mkdirSync(dataDirectory)
  const server = await startStrata(dataDirectory, { configPath, profileDirectory: process.env.STRATA_BENCH_PROFILE })
  try {
    const splitKeys = Array.from({ length: regionCount - 1 }, (_, index) => String(index).padStart(8, '0'))
    await splitRegions(
      server.address,
      splitKeys.map((key) => regionKey({ version: 'v2' }, 'raw', 0, key)),
    )
    const measureCpuPercent = async (pid: number) => {
      // Let the background work of the splits, or of the incremental scans, finish.
      await pause(seconds * 250)
      const beforeMs = cpuMs(pid)
      await pause(seconds * 1000)
      return (cpuMs(pid) - beforeMs) / seconds / 10
    }
    const withoutSubscriber = await measureCpuPercent(server.pid)
    const store = await openWatchedStore(server.target, server.address)
    const consumer = countRows(store, await store.position())
    await consumer.live
    const withSubscriber = await measureCpuPercent(server.pid)
    await consumer.stop()
    await store.close()
    const labels = { case: 'changes-idle', unit: '% of a core', better: 'lower' } as const
    report.measure({ ...labels, impl: 'subscribed', value: withSubscriber })
    report.measure({ ...labels, impl: 'alone', value: withoutSubscriber })
    report.note(`changes-idle: CPU time of a store with ${regionCount} idle regions.`)
  } finally {
    await server.stop()
  }
}
