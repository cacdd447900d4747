/** Go's duration units, plus days, which TiKV's configuration allows. */
const unitMs = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1, us: 1e-3, µs: 1e-3, ns: 1e-6 } as const
const componentPattern = /(\d+(?:\.\d+)?)(d|h|ms|m|s|us|µs|ns)/g

/** Formats milliseconds as a Go duration: `1h2m3.5s`. */
export function formatGoDuration(ms: number): string {
  if (ms > 0 && ms < 1000) return `${Number(ms.toFixed(6))}ms`
  const hours = Math.floor(ms / 3_600_000)
  const minutes = Math.floor(ms / 60_000) % 60
  const seconds = `${Number(((ms % 60_000) / 1000).toFixed(9))}s`
  if (hours > 0) return `${hours}h${minutes}m${seconds}`
  return minutes > 0 ? `${minutes}m${seconds}` : seconds
}

/** Parses a duration such as `1h30m` or `1.5s` to milliseconds. Returns `undefined` if it is invalid or negative. */
export function parseGoDuration(text: string): number | undefined {
  if (text === '0') return 0
  if (text === '' || text.replace(componentPattern, '') !== '') return undefined
  let total = 0
  for (const [, count, unit] of text.matchAll(componentPattern))
    total += Number(count) * unitMs[unit as keyof typeof unitMs]
  return total
}
