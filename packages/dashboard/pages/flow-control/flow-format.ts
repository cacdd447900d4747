import { formatBytes } from '../ui/number-format.ts'
import type { WriteLimits } from './flow-series.ts'

/** Formats the write limit. */
export function formatLimit({ bytes_per_second, rejected_ratio }: WriteLimits): string {
  const rate = bytes_per_second === null ? 'no limit' : `${formatBytes(bytes_per_second)}/s`
  return rejected_ratio === 0 ? rate : `${rate}, ${Math.round(rejected_ratio * 100)}% rejected`
}
