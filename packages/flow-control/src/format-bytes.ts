const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'] as const

/** Formats a byte count for logs, with three significant digits, e.g. `5.34 GiB`. */
export function formatBytes(bytes: number): string {
  let at = 0
  let count = bytes
  for (; count >= 1024 && at < units.length - 1; at++) count /= 1024
  return `${Number(count.toPrecision(3))} ${units[at]}`
}
