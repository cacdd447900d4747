const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'] as const

/** Formats a byte count for logs, with three significant digits, e.g. `5.34 GiB`. */
export function formatBytes(bytes: number): string {
  let unitIndex = 0
  let value = bytes
  for (; value >= 1024 && unitIndex < units.length - 1; unitIndex++) value /= 1024
  return `${Number(value.toPrecision(3))} ${units[unitIndex]}`
}
