import { checkArgument, is } from '@stratakv/core/internal'

/**
 * TiKV's size units, all powers of 1024, with or without the `i`. `B` is matched last, because it is a suffix of all
 * the other units.
 */
const sizeUnits: readonly (readonly [string, number])[] = [
  ['PiB', 1024 ** 5],
  ['TiB', 1024 ** 4],
  ['GiB', 1024 ** 3],
  ['MiB', 1024 ** 2],
  ['KiB', 1024],
  ['PB', 1024 ** 5],
  ['TB', 1024 ** 4],
  ['GB', 1024 ** 3],
  ['MB', 1024 ** 2],
  ['KB', 1024],
  ['B', 1],
]

/**
 * Parses a size such as `8MiB` into bytes. A number without a unit is bytes. Returns `undefined` if `text` is invalid.
 */
export function parseSize(text: string): number | undefined {
  checkArgument('text', text, is.string)
  const trimmed = text.trim()
  const unit = sizeUnits.find(([name]) => trimmed.endsWith(name))
  const digits = unit === undefined ? trimmed : trimmed.slice(0, -unit[0].length).trim()
  if (!/^\d+(\.\d+)?$/.test(digits)) return undefined
  const bytes = Math.round(Number(digits) * (unit?.[1] ?? 1))
  return Number.isSafeInteger(bytes) ? bytes : undefined
}

/** Formats a size in the largest unit that divides it evenly, as TiKV's `/config` does. */
export function formatSize(bytes: number): string {
  for (const [name, factor] of sizeUnits) {
    if (name.length === 3 && bytes >= factor && bytes % factor === 0) return `${bytes / factor}${name}`
  }
  return `${bytes}B`
}

const durationUnits: readonly (readonly [string, number])[] = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
  ['ms', 1],
]

/**
 * Parses a duration such as `1h30m` or `100ms` into milliseconds. Larger units come first, and each occurs at most
 * once. Returns `undefined` if `text` is invalid.
 */
export function parseDuration(text: string): number | undefined {
  checkArgument('text', text, is.string)
  const match = /^(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m(?!s))?(?:(\d+(?:\.\d+)?)s)?(?:(\d+)ms)?$/.exec(text.trim())
  if (match === null || match[0] === '') return undefined
  let total = 0
  for (const [index, [, factor]] of durationUnits.entries()) total += Number(match[index + 1] ?? 0) * factor
  total = Math.round(total)
  return Number.isSafeInteger(total) ? total : undefined
}

export function formatDuration(durationMs: number): string {
  let rest = durationMs
  let text = ''
  for (const [name, factor] of durationUnits) {
    const count = Math.floor(rest / factor)
    if (count === 0) continue
    text += `${count}${name}`
    rest -= count * factor
  }
  return text === '' ? '0s' : text
}
