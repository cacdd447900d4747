import type { DiffFunction } from '@stratakv/profiler/internal'
import type { FunctionTotal } from '@stratakv/profiler/stacks'
import { useMemo, useState } from 'preact/hooks'
import { updateUrl } from '../shell/url-state.ts'
import { matchesSearch } from './flame-layout.ts'
import type { ProfileReport } from './profile-analysis.ts'
import { formatChange, formatValue, type ValueKind } from './profile-format.ts'

interface FunctionTableProps {
  readonly report: ProfileReport
  readonly kind: ValueKind
  readonly search: string
}

interface FunctionColumn {
  readonly title: string
  readonly help: string
  readonly value: (row: FunctionTotal & Partial<DiffFunction>) => number
  /**
   * Whether the row's change is statistically insignificant. Set only for the change columns, whose values are signed.
   */
  readonly isNoise?: (row: FunctionTotal & Partial<DiffFunction>) => boolean
}

const selfColumn: FunctionColumn = { title: 'Self', help: 'Cost of the function itself', value: (row) => row.self }
const totalColumn: FunctionColumn = { title: 'Total', help: 'Cost including callees', value: (row) => row.total }
const changeColumns: readonly FunctionColumn[] = [
  {
    title: 'Self change',
    help: 'Change in the cost of the function itself',
    value: (row) => row.self - (row.selfBefore ?? 0),
    isNoise: (row) => row.isSelfNoise ?? false,
  },
  {
    title: 'Total change',
    help: 'Change in the cost including callees',
    value: (row) => row.total - (row.totalBefore ?? 0),
    isNoise: (row) => row.isNoise ?? false,
  },
]

const initialRowCount = 30

/** Lists all functions, aggregated over their callers. Clicking one highlights it in the flame graph. */
export function FunctionTable({ report, kind, search }: FunctionTableProps) {
  const columns = report.isCompared ? [changeColumns[0]!, changeColumns[1]!, selfColumn] : [selfColumn, totalColumn]
  const [sortTitle, setSortTitle] = useState<string>()
  const [rowCount, setRowCount] = useState(initialRowCount)
  const sortColumn = columns.find(({ title }) => title === sortTitle) ?? columns[0]!
  const rows = useMemo(() => {
    const matchingRows = report.functions.filter((row) => search === '' || matchesSearch(row, search))
    // Sort statistically insignificant changes last.
    const sortKey = (row: FunctionTotal) =>
      sortColumn.isNoise?.(row) ? Number.NEGATIVE_INFINITY : sortColumn.value(row)
    return matchingRows.toSorted(
      (left, right) => sortKey(right) - sortKey(left) || sortColumn.value(right) - sortColumn.value(left),
    )
  }, [report, search, sortColumn])
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll it
    <section class="scroll functions" aria-label="Functions" tabIndex={0}>
      <table>
        <caption class="visually-hidden">Cost per function</caption>
        <thead>
          <tr>
            <th scope="col">Function</th>
            {columns.map(({ title, help }) => (
              <th key={title} scope="col" class="number" aria-sort={title === sortColumn.title ? 'descending' : 'none'}>
                <button type="button" class="functions-sort" title={help} onClick={() => setSortTitle(title)}>
                  {title}
                  {title === sortColumn.title ? ' ↓' : ''}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, rowCount).map((row) => (
            <tr key={`${row.name} ${row.file}`}>
              <th scope="row">
                <button
                  type="button"
                  class="functions-name"
                  onClick={() => updateUrl({ search: search === row.name ? undefined : row.name, zoom: undefined })}
                >
                  {row.name}
                </button>
                <small class="muted">{row.file}</small>
              </th>
              {columns.map(({ title, value, isNoise }) => (
                <td key={title} class={`number ${isNoise?.(row) ? 'functions-noise' : ''}`}>
                  {isNoise === undefined ? formatValue(kind, value(row)) : formatChange(kind, value(row))}
                  {isNoise?.(row) && <span class="visually-hidden"> (noise)</span>}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > rowCount && (
        <button type="button" onClick={() => setRowCount(rowCount * 4)}>
          Show more
        </button>
      )}
      {rows.length === 0 && <p class="muted">No matching functions.</p>}
    </section>
  )
}
