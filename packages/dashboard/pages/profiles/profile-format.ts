import { formatBytes } from '../ui/number-format.ts'
import type { FlameNode } from './flame-layout.ts'

/** The unit of a profile's values: CPU cores or bytes. */
export type ValueKind = 'cpu' | 'heap'

/** Formats a value as `12.3%` of a core, or as `3.4 MiB`. */
export function formatValue(kind: ValueKind, value: number): string {
  return kind === 'cpu' ? formatPercent(value) : formatBytes(value)
}

/** Formats a change with its sign: `+12.3%`. */
export function formatChange(kind: ValueKind, change: number): string {
  const sign = change > 0 ? '+' : change < 0 ? '−' : '±'
  return `${sign}${formatValue(kind, Math.abs(change))}`
}

export function formatPercent(fraction: number): string {
  const percent = fraction * 100
  return `${percent.toFixed(percent >= 99.95 ? 0 : percent >= 9.995 ? 1 : 2)}%`
}

/** Returns the label of a flame graph box, including any change: `read +12.3%`. */
export function boxTitle(kind: ValueKind, { name, file, total, totalBefore, isNoise }: FlameNode): string {
  // Only the root has no name. Anonymous functions are identified by their file.
  const title =
    name === '(anonymous)' && file !== '' ? `function in ${file.slice(file.lastIndexOf('/') + 1)}` : name || 'all'
  return totalBefore === undefined || isNoise ? title : `${title} ${formatChange(kind, total - totalBefore)}`
}

/**
 * Returns the full description of a box. It is used as the box's ARIA label, so it must start with the visible label.
 */
export function describeBox(kind: ValueKind, node: FlameNode, root: FlameNode): string {
  const { file, self, total, totalBefore, isNoise } = node
  const fraction = root.total === 0 ? 0 : total / root.total
  const unit = kind === 'cpu' ? ' of a core' : ''
  const parts = [
    file,
    `${formatPercent(fraction)} of the profile`,
    `${formatValue(kind, total)}${unit}`,
    node === root ? '' : `self ${formatValue(kind, self)}`,
    totalBefore === undefined ? '' : `${formatValue(kind, totalBefore)} in the baseline profile`,
    isNoise ? 'the difference may be noise' : '',
  ]
  return `${boxTitle(kind, node)}: ${parts.filter((part) => part !== '').join(', ')}`
}
