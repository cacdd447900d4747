import type { Counter, Gauge, Histogram, Telemetry } from '@stratakv/core'

/** TiKV's CDC metrics. */
export class CaptureMetrics {
  readonly #regions: Gauge
  readonly #scans: Gauge
  readonly #scanBytes: Counter
  readonly #scanSeconds: Histogram

  constructor(telemetry: Telemetry) {
    this.#regions = telemetry.gauge({ name: 'tikv_cdc_captured_region_total', help: 'Regions with a subscriber' })
    this.#scans = telemetry.gauge({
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

  regions(count: number): void {
    this.#regions.set(count)
  }

  scans(wantedCount: number, runningCount: number): void {
    this.#scans.set(wantedCount, 'total')
    this.#scans.set(runningCount, 'ongoing')
  }

  read(sizeBytes: number): void {
    this.#scanBytes.add(sizeBytes)
  }

  scanned(tookMs: number): void {
    this.#scanSeconds.observe(tookMs / 1000)
  }
}
