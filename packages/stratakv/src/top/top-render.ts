import { fromHex, toEscapedText } from '@stratakv/core'
import type { RegionSample } from './cluster-sample.ts'
import type { CommandRow, StoreRow, TopView } from './top-view.ts'

export type TopTable = 'stores' | 'commands' | 'regions'
export const topTables: readonly TopTable[] = ['stores', 'commands', 'regions']

export interface TopSelection {
  readonly table: TopTable
  /** Index of the sort column. */
  readonly column: number
}

interface Column<Row> {
  readonly title: string
  /** Numbers sort in descending order. */
  readonly sortKey: (row: Row) => number | string
  readonly show: (row: Row) => string
}

const count = (value: number | undefined) =>
  value === undefined ? '-' : value.toFixed(value < 10 && !Number.isInteger(value) ? 1 : 0)
const milliseconds = (value: number | undefined) => (value === undefined ? '-' : `${count(value)} ms`)

function bytes(value: number | undefined): string {
  if (value === undefined) return '-'
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10))
  return `${count(value / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`
}

/** Ordered by importance: later columns are dropped on a narrow terminal. */
const storeColumns: readonly Column<StoreRow>[] = [
  { title: 'STORE', sortKey: ({ address }) => address, show: ({ id, address }) => `${id} ${address}` },
  { title: 'COMMANDS/S', sortKey: (row) => row.commandsPerSecond ?? -1, show: (row) => count(row.commandsPerSecond) },
  { title: 'P99', sortKey: (row) => row.p99Ms ?? -1, show: (row) => milliseconds(row.p99Ms) },
  {
    title: 'CPU',
    sortKey: (row) => row.cpu ?? -1,
    show: ({ cpu }) => (cpu === undefined ? '-' : `${Math.round(cpu * 100)}%`),
  },
  { title: 'STATE', sortKey: ({ state }) => state, show: ({ state }) => state },
  { title: 'LEADERS', sortKey: (row) => row.leaderCount, show: (row) => String(row.leaderCount) },
  { title: 'REGIONS', sortKey: (row) => row.regionCount, show: (row) => String(row.regionCount) },
  { title: 'LOCK WAITS', sortKey: (row) => row.waitingCount ?? -1, show: (row) => String(row.waitingCount ?? '-') },
  {
    title: 'WRITE LIMIT',
    sortKey: (row) => -(row.writeLimitBytesPerSecond ?? Number.POSITIVE_INFINITY),
    show: (row) => (row.writeLimitBytesPerSecond === undefined ? 'none' : `${bytes(row.writeLimitBytesPerSecond)}/s`),
  },
  { title: 'FREE', sortKey: ({ available }) => available, show: ({ available }) => available },
]

const commandColumns: readonly Column<CommandRow>[] = [
  { title: 'COMMAND', sortKey: ({ type }) => type, show: ({ type }) => type },
  { title: 'PER SECOND', sortKey: ({ perSecond }) => perSecond, show: ({ perSecond }) => count(perSecond) },
  { title: 'P99', sortKey: ({ p99Ms = -1 }) => p99Ms, show: ({ p99Ms }) => milliseconds(p99Ms) },
]

const regionColumns: readonly Column<RegionSample>[] = [
  { title: 'REGION', sortKey: ({ id }) => id, show: ({ id }) => String(id) },
  { title: 'WRITTEN', sortKey: (row) => row.writtenBytes, show: (row) => bytes(row.writtenBytes) },
  { title: 'READ', sortKey: (row) => row.readBytes, show: (row) => bytes(row.readBytes) },
  { title: 'LEADER', sortKey: ({ storeId }) => storeId, show: ({ storeId }) => `store ${storeId}` },
  {
    title: 'START KEY',
    sortKey: ({ startKey }) => startKey,
    show: ({ startKey }) => (startKey === '' ? '(first)' : toEscapedText(fromHex(startKey)).slice(0, 60)),
  },
]

export function columnCountOf(table: TopTable): number {
  return { stores: storeColumns, commands: commandColumns, regions: regionColumns }[table].length
}

/** Renders the screen as lines of at most `width` characters. */
export function renderTop(
  view: TopView,
  selection: TopSelection,
  size: { readonly width: number; readonly height: number },
): string[] {
  const { waitingCount, failuresPerSecond, commandsPerSecond, p99Ms, stores } = view
  const throttledCount = stores.filter((store) => store.writeLimitBytesPerSecond !== undefined).length
  const summary = [
    `${count(commandsPerSecond)} commands/s`,
    `p99 ${milliseconds(p99Ms)}`,
    `${count(failuresPerSecond)} failures/s`,
    `${waitingCount} lock waits`,
    ...(throttledCount > 0 ? [`writes throttled on ${throttledCount} stores`] : []),
  ].join('   ')
  const problems = stores.flatMap(({ id, problem }) =>
    problem === undefined ? [] : [`no metrics from store ${id}: ${problem}`],
  )
  const head = [summary, ...problems, '']
  const rows = tableOf(view, selection, size.width)
  return [...head, ...rows].slice(0, size.height).map((line) => line.slice(0, size.width).trimEnd())
}

function tableOf(view: TopView, { table, column }: TopSelection, width: number): string[] {
  if (table === 'stores') return linesOf(storeColumns, view.stores, column, width)
  if (table === 'commands') return linesOf(commandColumns, view.commands, column, width)
  return linesOf(regionColumns, view.regions, column, width)
}

/** The sort column is marked with an arrow and is always shown. */
function linesOf<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  sortedBy: number,
  width: number,
): string[] {
  const { sortKey } = columns[sortedBy]!
  const sorted = [...rows].sort((left, right) => compare(sortKey(left), sortKey(right)))
  const cells = columns.map(({ title, show }, at) => [at === sortedBy ? `${title}↓` : title, ...sorted.map(show)])
  const widths = cells.map((column) => Math.max(...column.map((cell) => cell.length)))
  let free = width - widths[0]! - (sortedBy === 0 ? 0 : widths[sortedBy]! + gap.length)
  const shown = columns.flatMap((_, at) => {
    if (at === 0 || at === sortedBy) return [at]
    free -= widths[at]! + gap.length
    return free >= 0 ? [at] : []
  })
  return cells[0]!.map((_, line) => shown.map((at) => cells[at]![line]!.padEnd(widths[at]!)).join(gap))
}

const gap = '  '

function compare(left: number | string, right: number | string): number {
  if (typeof left === 'number' && typeof right === 'number') return right - left
  return String(left).localeCompare(String(right))
}
