import { fromHex, toEscapedText } from '@stratakv/core/internal'
import { formatTable } from '../table-format.ts'
import type { RegionSample } from './cluster-sample.ts'
import type { CommandRow, KeyspaceRow, StoreRow, TopView } from './top-view.ts'

export type TopTable = 'stores' | 'commands' | 'regions' | 'keyspaces'
export const topTables: readonly TopTable[] = ['stores', 'commands', 'regions', 'keyspaces']

export interface TopSelection {
  readonly table: TopTable
  /** Index of the sort column. */
  readonly column: number
}

interface Column<Row> {
  readonly title: string
  /** Returns the value by which a row is sorted. Numbers sort in descending order, strings in ascending order. */
  readonly sortKey: (row: Row) => number | string
  readonly format: (row: Row) => string
}

const formatCount = (value: number | undefined) =>
  value === undefined ? '-' : value.toFixed(value < 10 && !Number.isInteger(value) ? 1 : 0)
const formatMs = (value: number | undefined) => (value === undefined ? '-' : `${formatCount(value)} ms`)

export function formatBytes(value: number | undefined): string {
  if (value === undefined) return '-'
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10))
  return `${formatCount(value / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`
}

/** Ordered by importance: later columns are dropped on a narrow terminal. */
const storeColumns: readonly Column<StoreRow>[] = [
  { title: 'STORE', sortKey: ({ address }) => address, format: ({ id, address }) => `${id} ${address}` },
  {
    title: 'COMMANDS/S',
    sortKey: (row) => row.commandsPerSecond ?? -1,
    format: (row) => formatCount(row.commandsPerSecond),
  },
  { title: 'P99', sortKey: (row) => row.p99Ms ?? -1, format: (row) => formatMs(row.p99Ms) },
  {
    title: 'CPU',
    sortKey: (row) => row.cpu ?? -1,
    format: ({ cpu }) => (cpu === undefined ? '-' : `${Math.round(cpu * 100)}%`),
  },
  { title: 'STATE', sortKey: ({ state }) => state, format: ({ state }) => state },
  { title: 'LEADERS', sortKey: (row) => row.leaderCount, format: (row) => String(row.leaderCount) },
  { title: 'REGIONS', sortKey: (row) => row.regionCount, format: (row) => String(row.regionCount) },
  { title: 'LOCK WAITS', sortKey: (row) => row.waitingCount ?? -1, format: (row) => String(row.waitingCount ?? '-') },
  {
    title: 'WRITE LIMIT',
    sortKey: (row) => -(row.writeLimitBytesPerSecond ?? Number.POSITIVE_INFINITY),
    format: (row) =>
      row.writeLimitBytesPerSecond === undefined ? 'none' : `${formatBytes(row.writeLimitBytesPerSecond)}/s`,
  },
  { title: 'FREE', sortKey: ({ available }) => available, format: ({ available }) => available },
]

const commandColumns: readonly Column<CommandRow>[] = [
  { title: 'COMMAND', sortKey: ({ type }) => type, format: ({ type }) => type },
  { title: 'PER SECOND', sortKey: ({ perSecond }) => perSecond, format: ({ perSecond }) => formatCount(perSecond) },
  { title: 'P99', sortKey: ({ p99Ms = -1 }) => p99Ms, format: ({ p99Ms }) => formatMs(p99Ms) },
]

const regionColumns: readonly Column<RegionSample>[] = [
  { title: 'REGION', sortKey: ({ id }) => id, format: ({ id }) => String(id) },
  { title: 'WRITTEN', sortKey: (row) => row.writtenBytes, format: (row) => formatBytes(row.writtenBytes) },
  { title: 'READ', sortKey: (row) => row.readBytes, format: (row) => formatBytes(row.readBytes) },
  { title: 'LEADER', sortKey: ({ storeId }) => storeId, format: ({ storeId }) => `store ${storeId}` },
  {
    title: 'START KEY',
    sortKey: ({ startKey }) => startKey,
    format: ({ startKey }) => (startKey === '' ? '(first)' : toEscapedText(fromHex(startKey)).slice(0, 60)),
  },
]

const keyspaceColumns: readonly Column<KeyspaceRow>[] = [
  { title: 'KEYSPACE', sortKey: ({ name }) => name, format: ({ name }) => name },
  { title: 'REQUESTS/S', sortKey: (row) => row.requestsPerSecond, format: (row) => formatCount(row.requestsPerSecond) },
  { title: 'READ/S', sortKey: (row) => row.readBytesPerSecond, format: (row) => formatBytes(row.readBytesPerSecond) },
  {
    title: 'WRITTEN/S',
    sortKey: (row) => row.writtenBytesPerSecond,
    format: (row) => formatBytes(row.writtenBytesPerSecond),
  },
  { title: 'SIZE', sortKey: (row) => row.sizeBytes, format: (row) => formatBytes(row.sizeBytes) },
  {
    title: 'REJECTED/S',
    sortKey: (row) => row.rejectionsPerSecond,
    format: (row) => formatCount(row.rejectionsPerSecond),
  },
]

export function columnCountOf(table: TopTable): number {
  return { stores: storeColumns, commands: commandColumns, regions: regionColumns, keyspaces: keyspaceColumns }[table]
    .length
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
    `${formatCount(commandsPerSecond)} commands/s`,
    `p99 ${formatMs(p99Ms)}`,
    `${formatCount(failuresPerSecond)} failures/s`,
    `${waitingCount} lock waits`,
    ...(throttledCount > 0 ? [`writes throttled on ${throttledCount} stores`] : []),
  ].join('   ')
  const errorLines = stores.flatMap(({ id, metricsError }) =>
    metricsError === undefined ? [] : [`no metrics from store ${id}: ${metricsError}`],
  )
  const headerLines = [summary, ...errorLines, '']
  const rows = renderSelectedTable(view, selection, size.width)
  return [...headerLines, ...rows].slice(0, size.height).map((line) => line.slice(0, size.width).trimEnd())
}

function renderSelectedTable(view: TopView, { table, column }: TopSelection, width: number): string[] {
  if (table === 'stores') return renderTable(storeColumns, view.stores, column, width)
  if (table === 'commands') return renderTable(commandColumns, view.commands, column, width)
  if (table === 'keyspaces') return renderTable(keyspaceColumns, view.keyspaces, column, width)
  return renderTable(regionColumns, view.regions, column, width)
}

/**
 * Renders a table, omitting the columns that do not fit in `width`. The first column and the sort column, which is
 * marked with an arrow, are always shown.
 */
function renderTable<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  sortColumn: number,
  width: number,
): string[] {
  const { sortKey } = columns[sortColumn]!
  const sorted = [...rows].sort((left, right) => compare(sortKey(left), sortKey(right)))
  const titles = columns.map(({ title }, index) => (index === sortColumn ? `${title}↓` : title))
  const cells = sorted.map((row) => columns.map(({ format }) => format(row)))
  const widths = titles.map((title, index) => Math.max(title.length, ...cells.map((row) => row[index]!.length)))
  let remainingWidth = width - widths[0]! - (sortColumn === 0 ? 0 : widths[sortColumn]! + columnGap)
  const visibleColumns = columns.flatMap((_, index) => {
    if (index === 0 || index === sortColumn) return [index]
    remainingWidth -= widths[index]! + columnGap
    return remainingWidth >= 0 ? [index] : []
  })
  const visible = (row: readonly string[]) => visibleColumns.map((index) => row[index]!)
  return formatTable(visible(titles), cells.map(visible))
}

/** The number of spaces that `formatTable` puts between columns. */
const columnGap = 2

function compare(left: number | string, right: number | string): number {
  if (typeof left === 'number' && typeof right === 'number') return right - left
  return String(left).localeCompare(String(right))
}
