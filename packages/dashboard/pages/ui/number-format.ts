const binaryUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
const decimalUnits = ['', 'k', 'M', 'G', 'T', 'P']

/** Formats a byte count: `3.4 MiB`. */
export function formatBytes(bytes: number): string {
  return formatScaled(bytes, 1024, binaryUnits)
}

/** Formats a large number: `3.4 M`. */
export function formatCount(count: number): string {
  return formatScaled(count, 1000, decimalUnits)
}

/** Formats milliseconds: `3.4 ms`, `1.2 s`. */
export function formatMs(ms: number): string {
  if (ms >= 1000) return `${(ms / 1000).toFixed(1)} s`
  return `${ms >= 10 || Number.isInteger(ms) ? Math.round(ms) : ms.toFixed(1)} ms`
}

/** Formats `amount` in the largest unit that keeps the value at 1 or above, with three significant digits. */
function formatScaled(amount: number, base: number, units: readonly string[]): string {
  let value = amount
  let unit = 0
  while (value >= base * 0.9995 && unit < units.length - 1) {
    value /= base
    unit++
  }
  const digits = value >= 100 || Number.isInteger(value) ? 0 : value >= 10 ? 1 : 2
  return `${value.toFixed(digits)} ${units[unit]}`.trim()
}
