import type { Counter, Gauge, Histogram, Telemetry } from '@stratakv/core'

/** TiKV's CDC metrics. */
export class CaptureMetrics {
  readonly #regionCount: Gauge
  readonly #scanCounts: Gauge
  readonly #scanBytes: Counter
  readonly #scanSeconds: Histogram

  constructor(telemetry: Telemetry) {
    this.#regionCount = telemetry.gauge({
      name: 'tikv_cdc_captured_region_total',
      help: 'Regions with a subscriber',
    })
    this.#scanCounts = telemetry.gauge({
      name: 'tikv_cdc_scan_tasks',
      help: 'Incremental scans: total (running or queued) and ongoing',
      labels: ['type'],
    })
    this.#scanBytes = telemetry.counter({
      name: 'tikv_cdc_scan_bytes_total',
      help: 'Total size of the changes read by incremental scans',
    })
    this.#scanSeconds = telemetry.histogram({
      name: 'tikv_cdc_scan_duration_seconds',
      help: 'Duration of an incremental scan, including throttling',
    })
  }

  setRegionCount(count: number): void {
    this.#regionCount.set(count)
  }

  setScanCounts(totalCount: number, runningCount: number): void {
    this.#scanCounts.set(totalCount, 'total')
    this.#scanCounts.set(runningCount, 'ongoing')
  }

  addScanBytes(sizeBytes: number): void {
    this.#scanBytes.add(sizeBytes)
  }

  observeScan(durationMs: number): void {
    this.#scanSeconds.observe(durationMs / 1000)
  }
}
